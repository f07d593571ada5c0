# Makes the thing that a row names, breaks it and heals it. THING is its name in the configuration.
# shellcheck shell=bash

# The same file on the server of the share.
STORED=$SHARE_SERVER/site/thing
# Programs, modules and servers add a line here for each call.
CALLS=/run/scenario/records/calls

case $KIND in
  name) THING='' ;;
  server) THING=http://127.0.0.1:9200/slurm/_doc ;;
  *) THING=$SHARE/site/thing ;;
esac

. "$MATRIX/surroundings.sh"

make_thing() {
  install -m 666 /dev/null "$CALLS"
  make_surroundings || return
  case $KIND in
    name) use_name_servers ;;
    server) start_server ;;
    *) mount_share && mkdir "$SHARE_SERVER/site" && make_file ;;
  esac
}

make_file() {
  case $KIND in
    program) put_program "$STORED" "echo >>$CALLS" ;;
    module) echo "io.open('$CALLS', 'a'):write(string.char(10)):close() return 0" >"$STORED" ;;
    filter) printf 'function slurm_cli_%s() return 0 end\n' setup_defaults pre_submit post_submit >"$STORED" ;;
    plugstack) echo '# No plug-in.' >"$STORED" ;;
    number) echo 21600 >"$STORED" ;;
    secret) make_secret "$STORED" ;;
    jwks) make_jwks ;;
    certificate) make_certificate ;;
    pki) cp -a "$PKI" "$STORED" ;;
    runtime) put_program "$STORED" "echo >>$CALLS; exec $RUNC \"\$@\"" ;;
    plugins) mkdir "$STORED" && cc -shared -fPIC -o "$STORED/trace.so" "$SCENARIOS/lib/spank.c" ;;
    folder | scratch) mkdir -m 1777 "$STORED" ;;
    place) mkdir "$STORED" && cp -a "$DIR"/dev/gpu? "$STORED" ;;
    output | pidfile | socket) ;;
    *) wrong "the table has the unknown kind $KIND" ;;
  esac
}

make_secret() { (umask 077 && head -c 32 /dev/urandom | base64 >"$1"); }

make_jwks() {
  local modulus
  need openssl
  make_secret "$DIR/etc/jwt.key"
  modulus=$(openssl genrsa 2048 | openssl rsa -noout -modulus | cut -d= -f2 | basenc -d --base16 | basenc -w0 --base64url)
  echo "{\"keys\": [{\"kty\": \"RSA\", \"kid\": \"one\", \"e\": \"AQAB\", \"n\": \"${modulus//=/}\"}]}" >"$STORED"
}

# One file has the key and the certificate.
make_certificate() {
  need openssl
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=web -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert 2>/dev/null
  (umask 077 && cat key cert | tee "$STORED" >"$DIR/etc/web.pem")
}

# start_server [FAULT]
start_server() { start server /usr/bin/python3 "$MATRIX/server.py" "$CALLS" "${1:-none}"; }
stop_server() { kill_daemons server; }

break_thing() {
  case $KIND:$FAULT in
    *:none) ;;
    name:hangs) silence_name_servers ;;
    name:slow) silence_first_name_server ;;
    name:*) spoil_name_servers "$FAULT" ;;
    server:missing) stop_server ;;
    server:*) stop_server && start_server "$FAULT" ;;
    *:hangs) hang_share ;;
    *:slow) slow_share 2 ;;
    *:missing) replace_folder_by_file ;;
    *:full) ! cat /dev/zero >"$SHARE_SERVER/filler" 2>/dev/null ;;
    # The kernel refuses this while a daemon has a file open for writing.
    *:read-only) eventually 10 mount -o remount,ro "$SHARE_SERVER" ;;
    *:garbage) spoil_files ;;
  esac
}

# A file takes the place of the folder, so that no daemon can make the folder again. The share waits between the two steps.
replace_folder_by_file() {
  hang_share
  mv "$SHARE_SERVER"/{site,away} && touch "$SHARE_SERVER/site" && wake_share
}

# The thing is a file, or a folder of files. They are overwritten in place.
spoil_files() {
  local file
  cp -a "$SHARE_SERVER/site" "$DIR/whole" || return
  while read -r file; do
    printf '\177ELF\0\377(garbage\n' >"$file"
  done < <(find "$STORED" -type f)
}

heal_thing() {
  case $KIND:$FAULT in
    *:none) ;;
    name:*) wake_name_servers ;;
    server:missing) start_server ;;
    server:*) stop_server && start_server ;;
    *:hangs | *:slow) wake_share ;;
    *:missing) rm "$SHARE_SERVER/site" && mv "$SHARE_SERVER"/{away,site} ;;
    *:full) rm "$SHARE_SERVER/filler" ;;
    *:read-only) mount -o remount,rw "$SHARE_SERVER" ;;
    *:garbage) cp -r "$DIR/whole/." "$SHARE_SERVER/site" ;;
  esac
}

# Prints a text that changes with each use of the thing. Fails for the kinds that are only read.
trace_of_use() {
  case $KIND in
    program | module | server | runtime | plugins) wc -l <"$CALLS" ;;
    output | folder) find "$SHARE_SERVER/site" -type f -printf '%p %s %T@\n' ;;
    # Its users remove their files again.
    scratch) stat -c %y "$STORED" ;;
    *) return 1 ;;
  esac
}

# Succeeds if the text on stdin has the key, the path, the script that loads the module, or a word for the name service.
names_thing() {
  local key=${ROW##*:}
  case $KIND in
    name) grep -qiE 'resolve|DNS|look.?up|name serv' ;;
    module) grep -qF -e "$key" -e "$THING" -e "$(grep -oE '[a-z_]+\.lua' <<<"$CONFIGURATION")" ;;
    # Slurm's message has the file of the plug-in without its folder.
    plugins) grep -qF -e "${key%/*}" -e trace.so ;;
    *) grep -qF -e "${key%/*}" -e "$THING" ;;
  esac
}
