# For rpmbuild; `cluster/packages/build` sets sojourn_version, and sojourn_root with the files.
Name: sojourn
Version: %{sojourn_version}
Release: 1
Summary: Replicated session store for Redis clients, with single sign-on
License: MIT OR Apache-2.0
# the binary is static
AutoReqProv: no
Requires(post): /usr/sbin/useradd
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
# the same files give the same package
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _build_name_fmt %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
# readable by every rpm of this decade
%global _binary_payload w6.xzdio

%description
Sojourn keeps the sessions of your apps in place of Redis, and signs people in to them.
It is one binary and needs no database server beside it.

%install
cp -a %{sojourn_root}/. %{buildroot}

%files
/usr/bin/sojourn
/usr/lib/systemd/system/sojourn.service
/usr/lib/systemd/system/sojourn-connect.service
/usr/share/sojourn
/usr/share/doc/sojourn
%license /usr/share/licenses/sojourn
/usr/share/man/man1/*
/usr/share/bash-completion/completions/sojourn
/usr/share/zsh/site-functions/_sojourn
/usr/share/fish/vendor_completions.d/sojourn.fish

# The connector is neither enabled nor restarted: it keeps the apps' connections open while the node restarts.
%post
/usr/share/sojourn/after-install prepare
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    # a node on a full disk waits for room, and rpm must not
    if [ "$1" = 1 ]; then
        timeout 120 systemctl enable --now sojourn 2> /dev/null
    else
        # the old program has run on until now; it hands leadership over before it ends
        timeout 120 systemctl try-restart sojourn
    fi
fi
/usr/share/sojourn/after-install report || :

# the data stays in /var/lib/sojourn
%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
    systemctl disable --now sojourn 2> /dev/null || :
    systemctl disable --now sojourn-connect 2> /dev/null || :
fi

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :
