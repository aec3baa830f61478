# Runs a command like a container: container.sh IMAGE ROOT USER BINARY [FROM:TO…] -- COMMAND…
#
# ROOT becomes its file system: the files of IMAGE, with BINARY as the program, the libraries that BINARY needs, and
# nothing else of this machine. CONTAINER_PATH is its PATH. It keeps the process id, so that signals arrive.
set -eu
image=$1 root=$2 user=$3 binary=$4
shift 4
mount --make-rprivate /
mount -t tmpfs -o mode=755 tmpfs "$root"
cp -a "$image/." "$root"
mkdir "$root/proc" "$root/dev" "$root/etc"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
cp /etc/nsswitch.conf "$root/etc/"
mount --bind "$binary" "$root/usr/local/bin/sojourn"
for library in $(ldd "$binary" | grep -o '/[^ ]*'); do
    mkdir -p "$root${library%/*}"
    touch "$root$library"
    mount --bind "$library" "$root$library"
done
while [ "$1" != -- ]; do
    from=${1%%:*} to=$root${1#*:}
    if [ -d "$from" ]; then mkdir -p "$to"; else touch "$to"; fi
    mount --bind "$from" "$to"
    shift
done
shift
mount -o remount,ro "$root"
chroot=$(command -v chroot)
PATH=$CONTAINER_PATH
unset CONTAINER_PATH
exec "$chroot" --userspec="$user" "$root" "$@"
