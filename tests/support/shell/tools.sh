# shellcheck shell=bash disable=SC2154 # steps.sh sets `target`
# Finds out which tools the tests lack, lists them, asks, and installs them.
#
# Only Debian packages without a service are installed on the system. Packages of servers would start one, so they are
# unpacked into target/servers. All other tools go into target, too. A tool's file `installed` is written last, so an
# interrupted installation starts again.

PATH=$target/servers/bin:$PATH:/usr/sbin:/sbin

packages=()     # Debian packages to install
servers=()      # Debian packages to unpack
descriptions=() # the plan, for the person who is asked
installers=()   # functions that carry out the rest of it

# plan FUNCTION DESCRIPTION
plan() {
    installers+=("$1")
    descriptions+=("$2")
}

# need COMMAND PACKAGE: plans the Debian package if the command or file is missing
need() {
    command -v "$1" > /dev/null || [ -e "$1" ] || packages+=("$2")
}

# need_library PACKAGE COMMAND…: plans the Debian package if the command fails
need_library() {
    "${@:2}" > /dev/null 2>&1 || packages+=("$1")
}

# need_server COMMAND PACKAGE
need_server() {
    local program
    if ! program=$(command -v "$1") || { [[ $program == "$target"/* ]] && ! is_unpacked "$2"; }; then
        servers+=("$2")
    fi
}

# is_unpacked PACKAGE: also checks its libraries, because a cache can come from another machine
is_unpacked() {
    xargs --no-run-if-empty --arg-file="$target/servers/$1/installed" dpkg --status > /dev/null 2>&1
}

has_rust_components() {
    cargo fmt --version > /dev/null 2>&1 && cargo clippy --version > /dev/null 2>&1
}

plan_rust_tools() {
    need c++ build-essential # compiles SQLite and Luau
    has_rust_components || plan install_rust_components "with rustup: rustfmt and clippy"
}

plan_ci_tools() {
    tests/support/shell/check_node || exit 1
    need chromium chromium
    need chromedriver chromium-driver
    need_server nginx nginx
    need_server caddy caddy
    need_server haproxy haproxy
    need_server pebble pebble
    need_server slapd slapd
    need ldapmodify ldap-utils
    need redis-cli redis-tools
    command -v redis-server > /dev/null || plan link_redis_server "into $target/servers: a link named redis-server"
    need curl curl
    need git git
    need jq jq
    need openssl openssl
    # without the package apache2, which would start a server on port 80
    need /usr/sbin/apache2 apache2-bin
    need /usr/lib/apache2/modules/mod_auth_openidc.so libapache2-mod-auth-openidc
    need javac default-jdk-headless # `java` alone cannot run a source file
    need go golang-go
    need /usr/share/gocode/src/github.com/gomodule/redigo/redis golang-github-gomodule-redigo-dev
    need /usr/share/gocode/src/github.com/boj/redistore/redistore.go golang-github-boj-redistore-dev
    need php php-cli
    need_library php-redis php -r 'exit(extension_loaded("redis") ? 0 : 1);'
    need_library php-predis php -r 'require "Predis/autoload.php";'
    need_library php-symfony-http-foundation php -r 'require "Symfony/Component/HttpFoundation/autoload.php";'
    # shellcheck disable=SC2016 # a variable of PHP
    need_library php-laravel-framework php -r '
        foreach (["Redis", "Session", "Cache", "Container", "Support"] as $part) {
            require "Illuminate/$part/autoload.php";
        }'
    need ruby ruby
    need_library ruby-redis-rack ruby -e 'require "json"; require "yaml"; require "rack/mock"; require "redis-rack"'
    need ip iproute2
    need luacheck lua-check
    need phpcs php-codesniffer
    need rubocop rubocop
    need python3 python3
    need_library python3-venv python3 -c 'import ensurepip, venv'
    if [ "$(cat "$target/clients/installed" 2> /dev/null)" != "$(clients_checksum)" ]; then
        plan install_clients "into $target/clients: the packages of npm and PyPI that tests/support/clients names"
    fi
    if ! cmp --silent tests/support/apps/package.json "$target/libraries/node/installed" ||
        ! cmp --silent tests/support/apps/requirements.txt "$target/libraries/python/installed"; then
        plan install_libraries "into $target/libraries: the packages of npm and PyPI that tests/support/apps names"
    fi
    if ! cmp --silent tests/support/shell/requirements.txt "$target/linters/installed"; then
        plan install_linters "into $target/linters: shellcheck, ruff and mypy, from PyPI"
    fi
    if ! cmp --silent tests/support/shell/package.json "$target/biome/installed"; then
        plan install_biome "into $target/biome: Biome, from npm"
    fi
    if ! cmp --silent cluster/packages/manual/install "$target/manual-tools/installed"; then
        plan install_manual_tools "into $target/manual-tools: Mermaid from npm, and mdBook from conda-forge or with Cargo"
    fi
}

plan_nextjs() {
    if ! cmp --silent cluster/examples/own-app/nextjs/package.json "$target/nextjs/installed"; then
        plan install_nextjs "into $target/nextjs: Next.js and Auth.js, from npm"
    fi
}

plan_packaging_tools() {
    need buildah buildah
    need newuidmap uidmap
    need apt-ftparchive apt-utils
    need dpkg-scanpackages dpkg-dev
    need rpmbuild rpm
    need gpg gpg
    need gpg-agent gpg-agent
    need xz xz-utils
    need readelf binutils
    if [ ! -e "$target/zig/installed" ]; then
        descriptions+=("for the packages: Rust's target for musl with rustup, and zig from PyPI into $target/zig")
    fi
}

plan_prometheus() {
    need_server promtool prometheus
}

plan_knot() {
    need_server knotd knot
    need nsupdate bind9-dnsutils
}

plan_directories() {
    need_server samba samba
    need samba-tool samba-common-bin
    need /usr/share/samba/setup/provision.ldif samba-ad-provision
    need_library samba-dsdb-modules compgen -G '/usr/lib/*/samba/ldb/samba_dsdb.so'
    need_library samba-vfs-modules compgen -G '/usr/lib/*/samba/vfs/acl_xattr.so'
    need_server ns-slapd 389-ds-base
    need_library 389-ds-base-libs compgen -G '/usr/lib/*/dirsrv/libslapd.so.0'
}

# Debian has no package of Traefik.
plan_traefik() {
    if ! command -v traefik > /dev/null && command -v micromamba > /dev/null; then
        plan install_traefik "into $target/servers: Traefik, from conda-forge"
    fi
}

plan_root_tools() {
    need strace strace
    need ip iproute2
    need nft nftables # its service is disabled by default
    need conntrack conntrack
    need ssh openssh-client
    need_server sshd openssh-server
    need_server tinyproxy tinyproxy-bin
    need mkfs.ext4 e2fsprogs
    need debootstrap debootstrap
    need systemd-nspawn systemd-container
    if [ -n "$(missing_debians)" ]; then
        plan install_debians "into $target/debian, owned by root: small Debians to boot: $(missing_debians | xargs)"
    fi
}

can_install_packages() {
    command -v apt-get > /dev/null && can_be_root
}

# try_plan FUNCTION: adds its tools to the plan. Fails and adds none if it needs packages that cannot be installed.
try_plan() {
    if ! can_install_packages && ! ("$1"; [ $((${#packages[@]} + ${#servers[@]})) = 0 ]); then
        return 1
    fi
    "$1"
    return 0
}

# confirm_plan yes|no: prints the plan. Asks for consent, unless the argument is yes or this runs in CI.
confirm_plan() {
    local lines=("${descriptions[@]}") answer
    [ ${#servers[@]} = 0 ] || lines=("into $target/servers, and their libraries on this system: ${servers[*]}" "${lines[@]}")
    [ ${#packages[@]} = 0 ] || lines=("on this system, with apt-get: ${packages[*]}" "${lines[@]}")
    [ ${#lines[@]} != 0 ] || return 0
    echo "The tests need tools that are missing. This would install:"
    printf '  %s\n' "${lines[@]}"
    if [ $((${#packages[@]} + ${#servers[@]})) != 0 ] && ! can_install_packages; then
        echo "cannot install Debian packages without apt-get and root or sudo" >&2
        echo "hint: install what these packages contain: ${packages[*]} ${servers[*]}" >&2
        return 1
    fi
    if [ "$1" = yes ] || [ "${CI:-false}" != false ]; then
        return 0
    fi
    if [ -t 0 ] && read -r -p "Install them? [y/N] " answer && [[ $answer == [yY]* ]]; then
        return 0
    fi
    echo "nothing was installed" >&2
    echo "hint: --yes installs without asking; cargo test needs none of these tools" >&2
    return 1
}

install_plan() {
    local installer
    mkdir -p "$target/servers/bin" && install_debian_packages || return 1
    for installer in "${installers[@]}"; do
        "$installer" || return 1
    done
}

install_debian_packages() {
    local libraries=() server
    [ $((${#packages[@]} + ${#servers[@]})) != 0 ] || return 0
    as_root apt-get update -qq || return 1
    if [ ${#servers[@]} != 0 ]; then
        mapfile -t libraries < <(server_libraries "${servers[@]}")
    fi
    # with SYSTEMD_OFFLINE, systemctl also starts no service that a dependency brings, such as D-Bus
    as_root env DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 \
        apt-get install --yes -qq --no-install-recommends --no-upgrade "${packages[@]}" "${libraries[@]}" || return 1
    for server in "${servers[@]}"; do
        unpack_server "$server" || return 1
    done
}

# server_libraries PACKAGE…
server_libraries() {
    apt-cache depends --important "$@" | awk '$2 ~ /^lib/ && $2 !~ /^libjs-/ { print $2 }'
}

unpack_server() (
    rm -rf "$target/servers/$1" && mkdir "$target/servers/$1" && cd "$target/servers/$1" &&
        apt-get download -qq "$1" && dpkg-deb --extract ./*.deb . && rm ./*.deb &&
        find "$PWD/usr" -regex '.*/usr/s?bin/[^/]*' -exec ln -sf {} ../bin \; &&
        server_libraries "$1" > libraries && mv libraries installed
)

# Debian's package redis-server is only the service, and this link to a program of redis-tools.
link_redis_server() {
    ln -sf "$(command -v redis-check-rdb)" "$target/servers/bin/redis-server"
}

install_traefik() {
    micromamba create --yes --quiet --prefix "$target/servers/traefik" --channel conda-forge traefik &&
        ln -sf "$target/servers/traefik/bin/traefik" "$target/servers/bin"
}

install_rust_components() {
    rustup component add rustfmt clippy
}

# install_venv FOLDER REQUIREMENTS: for libraries that run with the system's Python
install_venv() {
    python3 -m venv --clear "$1" && install_requirements "$1" "$2"
}

# install_requirements VENV REQUIREMENTS
install_requirements() {
    "$1/bin/pip" install --quiet --disable-pip-version-check --requirement "$2"
}

install_linters() {
    install_venv "$target/linters" tests/support/shell/requirements.txt &&
        cp tests/support/shell/requirements.txt "$target/linters/installed"
}

install_biome() {
    local folder=$target/biome
    rm -rf "$folder" && mkdir "$folder" && cp tests/support/shell/package.json "$folder" &&
        npm install --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel=error &&
        cp "$folder/package.json" "$folder/installed"
}

install_manual_tools() {
    cluster/packages/manual/install "$target/manual-tools"
}

clients_checksum() {
    cat tests/support/clients/{package.json,requirements*.txt,redigo.go} cluster/examples/profile.go \
        cluster/examples/own-app/fastapi/requirements.txt | sha256sum
}

install_clients() {
    local folder=$target/clients venv
    # the scripts use several versions of one package, which contradicts the peer dependencies
    local npm=(npm install --prefix "$folder" --legacy-peer-deps --no-audit --no-fund --loglevel=error)
    local go=(env GOCACHE="$folder/go-cache" GO111MODULE=off GOFLAGS='' GOPATH=/usr/share/gocode go build)
    rm -rf "$folder" && mkdir "$folder" && cp tests/support/clients/package.json "$folder/" && "${npm[@]}" || return 1
    tests/support/shell/create_venv "$folder/venv" &&
        install_requirements "$folder/venv" tests/support/clients/requirements.txt || return 1
    for venv in -5 -4 -mcp; do
        install_venv "$folder/venv$venv" "tests/support/clients/requirements$venv.txt" || return 1
    done
    "${go[@]}" -o "$folder/redigo" tests/support/clients/redigo.go &&
        "${go[@]}" -o "$folder/profile" cluster/examples/profile.go &&
        clients_checksum > "$folder/installed"
}

install_libraries() {
    PYTHONPATH=tests/support python3 -B -m apps.install "$target/libraries"
}

install_nextjs() {
    local folder=$target/nextjs
    rm -rf "$folder" && mkdir "$folder" && cp cluster/examples/own-app/nextjs/package.json "$folder" &&
        npm install --prefix "$folder" --no-audit --no-fund --loglevel=error &&
        cp "$folder/package.json" "$folder/installed"
}

# The tests boot the releases that the package supports, and the release of this machine, on which their binary runs.
missing_debians() {
    local release
    for release in $(printf '%s\n' bullseye bookworm trixie "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" | sort -u); do
        [ -e "$target/debian/$release/complete" ] || echo "$release"
    done
}

install_debians() {
    local release folder mirror
    # debootstrap creates a folder only within an existing one
    mkdir -p "$target/debian" || return 1
    for release in $(missing_debians); do
        folder=$target/debian/$release
        for mirror in "" http://archive.debian.org/debian; do
            as_root rm -rf "$folder"
            as_root debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus "$release" "$folder" \
                ${mirror:+"$mirror"} > /dev/null && as_root touch "$folder/complete" && break
        done
        [ -e "$folder/complete" ] || return 1
    done
}
