#!/bin/sh
# Turns the sources and their production packages, in the current directory, into the root file
# system of the image. The Dockerfile runs it: assemble.sh ROOT [OPTIONS OF bundle.mjs]
set -eu
root=$1
shift
arch=$(node --print process.arch)

# The image runs the version of Node that the lock file pins, which is the one that the tests use.
install_commands() {
  mkdir -p "$root/usr/local/bin" "$root/usr/share/doc/node"
  mv "node_modules/node-linux-$arch/bin/node" "$root/usr/local/bin/"
  mv "node_modules/node-linux-$arch/LICENSE" "$root/usr/share/doc/node/"
  install deploy/image/hearth deploy/image/hearth-ready "$root/usr/local/bin/"
}

# Removes files that Node never loads. Licenses and manifests stay, for vulnerability scanners too.
prune_packages() {
  rm -rf node_modules/node-linux-* node_modules/.bin node_modules/@types node_modules/*esbuild
  rm -rf node_modules/classic-level/deps node_modules/@koromix/*/musl_* node_modules/@opentelemetry/*/build/es*
  rm -rf node_modules/@aws-sdk/*/dist* node_modules/@smithy/*/dist* node_modules/@azure/*/dist
  find node_modules -path '*/prebuilds/*' -prune ! -name "linux-$arch" -exec rm -r {} +
  find node_modules -type d \( -name test -o -name tests -o -name docs -o -name examples \) -prune -exec rm -r {} +
  find node_modules -type f ! -iname 'licen[sc]e*' ! -iname 'notice*' \
    \( -name '*.map' -o -name '*.ts' -o -name '*.[cm]ts' -o -name '*.md' -o -name '*musl*.node' \) -delete
  find node_modules -type d -empty -delete
}

# A shell and enough tools to look at a volume, empty it, or copy it with `kubectl cp`.
install_system() {
  tools="/bin/sh /bin/cat /bin/df /bin/ls /bin/mv /bin/rm /bin/sleep /bin/tar"
  libraries=$(ldd $tools "$root/usr/local/bin/node" $(find node_modules -name '*.node') |
    awk '/^\t/ { for (i = 1; i <= NF; i++) if ($i ~ /^\//) print $i }' | sort -u)
  cp --parents --dereference $tools $libraries /etc/os-release "$root"

  # Vulnerability scanners look here for the versions of Debian's packages.
  mkdir -p "$root/var/lib/dpkg/status.d"
  for file in $tools $libraries; do
    package=$(dpkg-query --search "*$file" | grep -v ^diversion | head -n 1 | cut -d: -f1)
    dpkg-query --status "$package" >"$root/var/lib/dpkg/status.d/$package"
  done

  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
  printf 'root:x:0:0::/:/bin/sh\nhearth:x:10001:10001::/home/hearth:/bin/sh\n' >"$root/etc/passwd"
  printf 'root:x:0:\nhearth:x:10001:\n' >"$root/etc/group"
  install -d -m 1777 "$root/tmp"
  install -d -o 10001 -g 10001 "$root/data" "$root/home/hearth"
}

# Pruning too much must fail the build. All other packages are part of the bundle.
check_imports() {
  "$root/usr/local/bin/node" --import classic-level --import koffi dist/start.js -version >/dev/null
}

install_commands
"$root/usr/local/bin/node" deploy/image/bundle.mjs "$@"
prune_packages
install_system
check_imports
rm -rf .git deploy scripts package-lock.json tsconfig.json cli/src libs/*/src services/*/src services/addons/*/src
rm -rf ui/src node_modules/.cache
