#!/bin/sh
# Runs in Debian, and copies into a new root what the image needs of it: Bash and BusyBox, as apache/kafka has them, the
# libraries of these and of Node, liblz4, and MIT's Kerberos library. system.sh ROOT
set -eu
root="$1"
packages="base-files bash busybox libatomic1 libc6 libgcc-s1 liblz4-1 libstdc++6 libtinfo6"
packages="$packages libcom-err2 libgssapi-krb5-2 libk5crypto3 libkeyutils1 libkrb5-3 libkrb5support0"

if ! dpkg-query --status $packages >/dev/null 2>&1; then
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends $packages
fi

mkdir -p "$root"
cd "$root"
mkdir -p dev etc home/appuser proc sys tmp usr/bin usr/lib usr/lib64 usr/share/doc var/lib/dpkg/status.d
chmod 1777 tmp
ln -s usr/bin usr/lib usr/lib64 .

copy() {
  mkdir -p "./$(dirname "$1")"
  cp --dereference "$1" "./$1"
}

copy /bin/bash
copy /bin/busybox
copy /etc/os-release
for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done

for library in $(ldd /bin/bash /bin/busybox | grep -o '/lib[^ ]*' | sort -u); do copy "$library"; done
libraries="$(dirname "$(ldd /bin/bash | grep -o '/[^ ]*/libc\.so\.6')")"
for name in libatomic.so.1 libdl.so.2 libgcc_s.so.1 liblz4.so.1 libm.so.6 libpthread.so.0 librt.so.1 libstdc++.so.6; do
  copy "$libraries/$name"
done
kerberos="$libraries/libgssapi_krb5.so.2"
for library in "$kerberos" $(ldd "$kerberos" | grep -o '/lib[^ ]*'); do copy "$library"; done

# Scanners look for Debian's packages here in images that have no dpkg.
for package in $packages; do
  dpkg-query --status "$package" >"var/lib/dpkg/status.d/$package"
  copy "/usr/share/doc/$package/copyright"
done

# The user has the name and the number that apache/kafka gives it.
printf '%s\n' 'root:x:0:0::/:/bin/sh' 'appuser:x:1000:1000::/home/appuser:/bin/bash' >etc/passwd
printf '%s\n' 'root:x:0:' 'appuser:x:1000:' >etc/group
echo 'hosts: files dns' >etc/nsswitch.conf
