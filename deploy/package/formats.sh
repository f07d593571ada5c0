# Packs the trees of contents.sh as .deb and .rpm. Sourced by deploy/release.
# shellcheck shell=bash

# No script of a package starts or restarts a daemon: `muster init`, `muster join` and the operator do that.
after_install() {
  [ "$1" != muster ] || cat "$ROOT/deploy/package/create-user"
  echo '[ ! -d /run/systemd/system ] || systemctl daemon-reload || true'
}
before_removal() {
  [[ $1 != muster && $1 != muster-node ]] || cat "$ROOT/deploy/package/refuse-if-moved"
  echo "systemctl disable --now ${UNIT[$1]} 2>/dev/null || systemctl disable ${UNIT[$1]} 2>/dev/null || true"
}

has_units() { [ -d "$WORK/$1/usr/lib/systemd" ]; }

program_of() { find "$WORK/$1/usr" -type f \( -path '*bin/*' -o -name '*.so.*' \); }

# needed_glibc PROGRAM: the newest version among its symbols.
needed_glibc() { readelf -V "$1" | grep -oP 'GLIBC_\K[0-9.]+' | sort -V | tail -n 1; }

# other_libraries PROGRAM: the shared libraries that it needs beside those of glibc. A release needs none.
other_libraries() {
  readelf -d "$1" | grep -oP 'NEEDED.*\[\K[^]]+' | grep -vE '^(ld-linux|lib(c|m|dl|rt|util|pthread)\.so)' || true
}

deb_relations() {
  local program library depends=("${BASE[$1]:-muster} (= $VERSION-$REVISION)")
  [ "$1" != muster ] || depends=(munge libmunge2 passwd)
  for program in $(program_of "$1"); do
    depends+=("libc6 (>= $(needed_glibc "$program"))")
    for library in $(other_libraries "$program"); do depends+=("$(dpkg -S "*/$library" | sed 's/:.*//; q')"); done
  done
  echo "Depends: $(printf '%s\n' "${depends[@]}" | awk '!seen[$0]++' | paste -sd, | sed 's/,/, /g')"
  case $1 in
    muster) echo "Recommends: logrotate" ;;
    muster-node) printf '%s\n' "Recommends: libhwloc15" "Suggests: muster-client, libpmix2" ;;
    muster-client) printf '%s\n' "Conflicts: slurm-client, slurm-smd-client" "Provides: slurm-client" ;;
    muster-slurmctld) echo "Conflicts: slurmctld, slurmdbd, slurm-smd-slurmctld, slurm-smd-slurmdbd" ;;
    muster-slurmd) echo "Conflicts: slurmd, slurm-smd-slurmd" ;;
    muster-libs)
      echo "Conflicts: libpmi0, libpmi0-dev, libpmi2-0, libpmi2-0-dev, slurm-smd-libpmi0, slurm-smd-libpmi2-0, slurm-drmaa1, slurm-drmaa-dev, slurm-smd-libnss-slurm"
      echo "Provides: libpmi0, libpmi2-0"
      ;;
  esac
}

# make_deb PACKAGE ARCH
make_deb() {
  local name=$1 arch=${2/x86_64/amd64} tree=$WORK/deb-$1
  arch=${arch/aarch64/arm64}
  cp -al "$WORK/$name" "$tree"
  [ ! -d "$tree/usr/share/zsh" ] || mv "$tree"/usr/share/zsh/{site-functions,vendor-completions}
  [ ! -d "$tree/usr/lib64" ] || { mkdir -p "$tree/usr/lib" && mv "$tree/usr/lib64" "$tree/usr/lib/$2-linux-gnu"; }
  mkdir "$tree/DEBIAN"
  cat >"$tree/DEBIAN/control" <<CONTROL
Package: $name
Version: $VERSION-$REVISION
Architecture: $arch
Maintainer: $MAINTAINER
Section: admin
Priority: optional
Installed-Size: $(du -sk "$tree" | cut -f1)
$(deb_relations "$name")
Description: ${SUMMARY[$name]}
 ${DESCRIPTION//$'\n'/$'\n' }
CONTROL
  (cd "$tree" && find usr -type f -exec md5sum {} + | sort -k 2 >DEBIAN/md5sums)
  [ ! -d "$tree/etc" ] || find "$tree/etc" -type f -printf '/etc/%P\n' | sort >"$tree/DEBIAN/conffiles"
  [ "$name" != muster-libs ] || echo "activate-noawait ldconfig" >"$tree/DEBIAN/triggers"
  if has_units "$name"; then deb_script configure after_install "$name" >"$tree/DEBIAN/postinst"; fi
  if [ -n "${UNIT[$name]:-}" ]; then deb_script remove before_removal "$name" >"$tree/DEBIAN/prerm"; fi
  find "$tree/DEBIAN" -name 'p*' -exec chmod 755 {} +
  dpkg-deb --root-owner-group -Z"$COMPRESSION" --build "$tree" "$OUT" >/dev/null
}

# deb_script ACTION FUNCTION PACKAGE
# shellcheck disable=SC2016 # $1 is that of the script
deb_script() { printf '#!/bin/sh\nset -e\n[ "$1" = %s ] || exit 0\n%s\n' "$1" "$("$2" "$3")"; }

rpm_relations() {
  local program
  if [ "$1" = muster ]; then echo "Requires: munge"; else echo "Requires: ${BASE[$1]:-muster} = $VERSION-$REVISION"; fi
  for program in $(program_of "$1"); do
    echo "Requires: glibc >= $(needed_glibc "$program")"
    [[ $1 != muster-libs ]] || echo "Provides: ${program##*/}()(64bit)"
    other_libraries "$program" | sed 's/.*/Requires: &()(64bit)/'
  done
  case $1 in
    muster) printf '%s\n' "Requires(post): shadow-utils" "Recommends: logrotate" ;;
    muster-node) printf '%s\n' "Recommends: hwloc-libs" "Suggests: muster-client" ;;
    muster-client) echo "Conflicts: slurm, slurm-ohpc, slurm-contribs, slurm-contribs-ohpc" ;;
    muster-slurmctld) echo "Conflicts: slurm-slurmctld, slurm-slurmdbd, slurm-slurmctld-ohpc, slurm-slurmdbd-ohpc" ;;
    muster-slurmd) echo "Conflicts: slurm-slurmd, slurm-slurmd-ohpc" ;;
    muster-libs) echo "Conflicts: slurm-libpmi, slurm-libpmi-ohpc, slurm-drmaa, slurm-nss_slurm" ;;
  esac
}

# make_rpm PACKAGE ARCH
# shellcheck disable=SC2016 # $1 is that of the scriptlet
make_rpm() {
  local name=$1 spec=$WORK/$1.spec payload=w6.xzdio
  [ "$COMPRESSION" != none ] || payload=w0.ufdio
  {
    printf '%s\n' "Name: $name" "Version: $VERSION" "Release: $REVISION" "Summary: ${SUMMARY[$name]}" \
      "License: Apache-2.0" "Packager: $MAINTAINER" "AutoReqProv: no"
    rpm_relations "$name"
    printf '%s\n' %description "$DESCRIPTION" %install "cp -a '$WORK/$name/.' %{buildroot}"
    ! has_units "$name" || printf '%s\n' %post "$(after_install "$name")"
    [ -z "${UNIT[$name]:-}" ] || printf '%s\n' %preun '[ "$1" = 0 ] || exit 0' "$(before_removal "$name")"
    printf '%s\n' %files '%defattr(-,root,root)'
    find "$WORK/$name" \( ! -type d -printf '/%P\n' \) -o \
      \( \( -path '*/usr/share/*muster*' -o -path '*/usr/lib/muster*' -o -path '*/include/muster' -o -name 'muster-*.service.d' \) -printf '%%dir /%P\n' \) |
      sed 's,^/etc/,%config(noreplace) &,'
  } >"$spec"
  rpmbuild --quiet -bb --target "$2-linux" --define "_topdir $WORK/rpm" --define "_rpmdir $OUT" \
    --define '_build_name_fmt %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm' --define "_binary_payload $payload" \
    --define '__os_install_post %{nil}' --define '_build_id_links none' "$spec" >/dev/null
}
