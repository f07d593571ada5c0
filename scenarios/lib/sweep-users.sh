# The ordinary users of deploy/sweep, for Muster's site and for Slurm's. Each is named after its login shell.
# shellcheck shell=bash

# add_sweep_users ETC FOLDER: mounts changed copies over files of ETC. So it needs a mount namespace of its own.
add_sweep_users() {
  local etc=$1 folder=$2 copies=$2/etc id=2000 name shell
  mkdir -p "$copies" "$folder/shells"
  cp "$etc/passwd" "$etc/group" "$copies"
  for name in bash dash zsh tcsh nologin slow; do
    id=$((id + 1))
    shell=$(sweep_shell $name "$folder/shells")
    # With an x for the password, su would look for the user in /etc/shadow.
    echo "$name:*:$id:$id::$folder/home/$name:$shell" >>"$copies/passwd"
    echo "$name:x:$id:" >>"$copies/group"
    write_sweep_profiles $name "$folder/home/$name"
    chown -R "$id:$id" "$folder/home/$name"
  done
  echo team:x:2100:bash >>"$copies/group"
  # A login must get nothing from the host's own files.
  echo 'export FROM_SITE=yes' >"$copies/profile"
  for name in passwd group profile; do mount --bind "$copies/$name" "$etc/$name" || return; done
  for name in environment locale.conf default/locale; do
    [ ! -f "$etc/$name" ] || [ -L "$etc/$name" ] || mount --bind /dev/null "$etc/$name" || return
  done
}

# add_numbered_users FOLDER: adds to the copies that add_sweep_users has made there. Each case of the family `admin` has six users and
# a group, whose names end with its number.
add_numbered_users() {
  local copies=$1/etc id=3000 number name
  echo numbered:x:3000: >>"$copies/group"
  for number in {1..200}; do
    for name in ann bob carl dan eve olga; do
      id=$((id + 1))
      echo "$name$number:*:$id:3000::$1:/bin/bash"
    done
    echo "team$number:x:$((3000 + number)):ann$number,bob$number" >>"$copies/group"
  done >>"$copies/passwd"
}

# sweep_shell USER FOLDER: prints the user's shell. Slurm's root has no zsh and no tcsh, so both sites use copies from the host.
sweep_shell() {
  case $1 in
    bash | slow) echo /bin/bash ;;
    dash) echo /bin/dash ;;
    nologin) echo /usr/sbin/nologin ;;
    *)
      if type -P "$1" >/dev/null; then cp "$(type -P "$1")" "$2"; fi
      echo "$2/$1"
      ;;
  esac
}

# write_sweep_profiles USER HOME
write_sweep_profiles() {
  mkdir -p "$2"
  # shellcheck disable=SC2016 # the login expands it
  printf '%s\n' 'echo Welcome' 'export FROM_PROFILE="a b=c" PATH="$HOME/bin:$PATH"' | tee "$2/.zprofile" >"$2/.profile"
  printf '%s\n' '. ~/.profile' 'module() { echo "module $*"; }' 'export -f module' >"$2/.bash_profile"
  [ "$1" != slow ] || echo 'sleep 12' >>"$2/.bash_profile"
  echo 'setenv FROM_CSHRC yes' >"$2/.cshrc"
  echo 'setenv FROM_PROFILE "a b=c"' >"$2/.login"
}
