# The packages that Muster needs, by their names in Debian. Sourced by deploy/demo and deploy/test.
# shellcheck shell=bash
# shellcheck source-path=SCRIPTDIR
. "$(dirname "${BASH_SOURCE[0]}")/without-dpkg.sh"

# For the build: a linker, and RocksDB with its C++ library and what its bindings need. At run time: munge and hwloc.
# `libclang` stands for the version that the system offers.
PACKAGES_BUILD=(gcc g++ libc6-dev librocksdb-dev libclang)
PACKAGES_RUN=(munge libmunge2 libhwloc15)
# deploy/test reads the list of test programs from JSON.
PACKAGES_TEST=(jq)
# Its scenarios make networks, cut them, look at processes, read pages, and sign tokens.
PACKAGES_SAMPLE=(iproute2 nftables procps curl openssl)

# The other parts of deploy/test.
PACKAGES_MORE=(strace)
# The scenario of a node's wrong clock.
PACKAGES_MORE+=(libfaketime)
# `deploy/demo --fence`: BMCs, and the agents that talk to them. The scenarios of fencing also have a PDU and Redfish.
PACKAGES_FENCE=(iproute2 openipmi ipmitool fence-agents)
PACKAGES_MORE+=("${PACKAGES_FENCE[@]}" snmp snmpd python3-requests)
# The scenario of a spool that hangs.
PACKAGES_MORE+=(bindfs)
# The scenario of X11.
PACKAGES_MORE+=(xauth)
# The scenario of containers.
PACKAGES_MORE+=(runc busybox-static)
# deploy/lint.
PACKAGES_MORE+=(git shellcheck python3 pyflakes3 mypy)
# A C module for the scripts of a site.
PACKAGES_MORE+=(lua-filesystem)
# The scenarios of logins.
PACKAGES_MORE+=(pamtester libpam-modules)
# deploy/first-hour boots hosts from the packages.
PACKAGES_MORE+=(systemd dbus logrotate binutils patchelf)
# The scenarios of the web page.
PACKAGES_MORE+=(chromium)
# Scenarios build and run MPI programs.
PACKAGES_MORE+=(mpich libmpich-dev openmpi-bin libopenmpi-dev libpmix2 libpmi2-0-dev)
# A debugger of srun.
PACKAGES_MORE+=(gdb)
# The part `clients` installs its tools with pip, and looks at one of them in a terminal.
PACKAGES_CLIENTS=(python3-pip tmux)

has_dpkg() { command -v dpkg-query >/dev/null && command -v apt-get >/dev/null; }
is_installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# Prints the packages of the system's default libclang and its headers, unless some version is installed.
libclang_packages() {
  local version
  for version in $(dpkg-query -W -f '${Package}\n' 'libclang1-*' 2>/dev/null | sed 's/^libclang1-//'); do
    if is_installed "libclang1-$version" && is_installed "libclang-common-$version-dev"; then return; fi
  done
  version=$(default_clang_version)
  if [ -z "$version" ] && [ "$(id -u)" -eq 0 ]; then
    apt-get update -q >/dev/null
    version=$(default_clang_version)
  fi
  # The larger package has both, and the same name everywhere.
  if [ -z "$version" ]; then echo libclang-dev; else echo "libclang1-$version libclang-common-$version-dev"; fi
}

default_clang_version() { LC_ALL=C apt-cache depends libclang1 2>/dev/null | sed -n 's/.*Depends: libclang1-\([0-9]*\).*/\1/p' | head -n 1; }

# need_packages NAME...: installs missing packages. Exits if that fails. Without root, prints the command and exits.
# On a system without dpkg it installs nothing, and exits if it does not find their files.
need_packages() {
  local missing=() name
  if ! has_dpkg; then
    need_files_of "$@"
    return
  fi
  for name in "$@"; do
    if [ "$name" = libclang ]; then
      # shellcheck disable=SC2207 # names of packages have no blanks
      missing+=($(libclang_packages))
    elif ! is_installed "$name"; then
      missing+=("$name")
    fi
  done
  [ ${#missing[@]} -eq 0 ] && return 0
  if [ "$(id -u)" -ne 0 ]; then
    echo "These Debian packages are missing. As root, run:" >&2
    echo "  apt-get install --no-install-recommends ${missing[*]}" >&2
    exit 1
  fi
  echo "installing Debian packages: ${missing[*]}"
  # The munge package starts its own daemon if there is systemd. The demo and the tests use private ones.
  if ! DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}" >/dev/null 2>&1; then
    apt-get update -q >/dev/null
    DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}" >/dev/null ||
      { echo "These packages could not be installed: ${missing[*]}" >&2 && exit 1; }
  fi
}

# want_packages NAME...: installs missing packages if this is root. Tests that lack one say so.
want_packages() { [ "$(id -u)" -ne 0 ] || (need_packages "$@") || true; }

want_all_packages() { want_packages "${PACKAGES_SAMPLE[@]}" "${PACKAGES_MORE[@]}" && need_promtool; }

# Debian 12 has promtool only in the package prometheus, which would start a server. So only that file is unpacked.
# Without it, one scenario is not tried.
need_promtool() {
  if command -v promtool >/dev/null || [ "$(id -u)" -ne 0 ] || ! has_dpkg; then return 0; fi
  local folder
  folder=$(mktemp -d)
  (cd "$folder" && apt-get download -q prometheus >/dev/null 2>&1 && dpkg-deb -x prometheus_*.deb . &&
    install usr/bin/promtool /usr/local/bin/) || echo "promtool could not be unpacked from the package prometheus" >&2
  rm -rf "$folder"
}

need_cargo() {
  command -v cargo >/dev/null && return 0
  echo "cargo is not on PATH: install Rust 1.100 or newer, then run this again." >&2
  exit 1
}

# Debian's own Node.js is older.
need_node() {
  local version
  version=$(node --version 2>/dev/null) || version=none
  [[ $version =~ ^v([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 26 ] && command -v npm >/dev/null && return 0
  echo "The web page needs Node.js 26 or newer with npm, and PATH has $version. Install it, then run this again." >&2
  exit 1
}
