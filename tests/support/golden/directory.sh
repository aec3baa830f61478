# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Links accounts of the golden data to OpenLDAP. Names and passwords are those of tests/support/fixtures/ldap/server.rs, which takes
# its place in the tests.

base_dn=dc=example,dc=com
reader_dn=cn=reader,$base_dn
reader_password="the reader's passphrase"

# ldap COMMAND ARGUMENT…: runs a command of ldap-utils
ldap() {
    "$1" -x -H "ldap://$directory" -D "$reader_dn" -w "$reader_password" "${@:2}"
}

# start_directory: starts OpenLDAP, which may be only unpacked; sets `directory`
start_directory() {
    local package
    package=$(realpath "$(command -v slapd)")
    package=${package%/usr/sbin/slapd}
    directory=$(free_address)
    mkdir ldap
    printf '%s\n' "include $package/etc/ldap/schema/"{core,cosine,inetorgperson}.schema \
        "modulepath $package/usr/lib/ldap" 'moduleload back_mdb' 'moduleload ppolicy' 'database mdb' \
        "directory $work/ldap" "suffix $base_dn" "rootdn $reader_dn" "rootpw \"$reader_password\"" 'overlay ppolicy' \
        > slapd.conf
    LD_LIBRARY_PATH=$package/usr/lib/$(uname -m)-linux-gnu start_server slapd -d 0 -h "ldap://$directory" -f slapd.conf
    wait_for listens "$directory"
    printf '%s\n' "dn: $base_dn" 'objectClass: domain' '' "dn: ou=people,$base_dn" 'objectClass: organizationalUnit' |
        ldap ldapadd
}

# dn_of NAME: prints the DN of a person
dn_of() {
    echo "uid=$1,ou=people,$base_dn"
}

# add_entry NAME: adds a person to the directory; prints as JSON the attributes that OpenLDAP has chosen
add_entry() {
    printf '%s\n' "dn: $(dn_of "$1")" 'objectClass: inetOrgPerson' "cn: $1" "givenName: $1" 'sn: Stout' \
        "mail: $1@example.com" | ldap ldapadd >&2
    ldap ldappasswd -s "directory password of $1" "$(dn_of "$1")" >&2
    ldap ldapsearch -LLL -b "$(dn_of "$1")" entryUUID pwdChangedTime | jq -nR --arg name "$1" '
        [inputs | capture("(?<key>.+): (?<value>.+)")] | from_entries |
            {$name, id: .entryUUID, password_changed_at: .pwdChangedTime}'
}

# add_linked_accounts NAME: has syncs add, link and disable an account; prints as JSON what is needed to use them
add_linked_accounts() {
    local added linked departed session
    sojourn user add "local-$1@example.com" >&2
    added=$(add_entry "clerk-$1")
    linked=$(add_entry "local-$1")
    departed=$(add_entry "departed-$1")
    {
        printf '%s\n' "dn: cn=clerks-$1,$base_dn" 'objectClass: groupOfNames' "member: $(dn_of "clerk-$1")" | ldap ldapadd
        sojourn settings set providers.office.{kind=ldap,allow_plaintext=true,trust_email=true} \
            providers.office.{"urls=ldap://$directory","bind_dn=$reader_dn","base_dn=$base_dn"} \
            --stdin providers.office.bind_password <<< "$reader_password"
        sojourn ldap sync
        ldap ldapdelete "$(dn_of "departed-$1")"
        sojourn ldap sync
    } >&2
    password="directory password of clerk-$1" sign_in "clerk-$1" false
    session=$(cookies)
    jq -n --argjson added "$added" --argjson linked "$linked" --argjson departed "$departed" --arg group "clerks-$1" \
        --argjson session "$session" '$ARGS.named'
}

# disconnect_directory: names a port at which nothing can listen, because a node that opens the data syncs at once
disconnect_directory() {
    sojourn settings set providers.office.urls=ldap://127.0.0.1:0 \
        --stdin providers.office.bind_password <<< "$reader_password"
    wait_for prints 'length > 0' activity --action ldap.sync_failed
}
