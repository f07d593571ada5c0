# shellcheck shell=bash
# A site with the plug-in of spank.c.
need cc

write_site_files() {
  install -m 666 /dev/null "$RECORDS/trace"
  build_plugin trace
  plug required
}

# build_plugin NAME CC-OPTION...
build_plugin() { cc -shared -fPIC -o "$BIN/$1.so" "${@:2}" "$SCENARIOS/lib/spank.c" || exit 1; }

# plug required|optional [CONTEXT:CALLBACK ACTION]: the line of the plug-in.
plug() { plugstack "$1 $BIN/trace.so $RECORDS/trace ${*:2}"; }
plugstack() { printf '%s\n' "$@" >"$DIR/etc/new" && mv "$DIR/etc/new" "$DIR/etc/plugstack.conf"; }

# traced CONTEXT: its callbacks so far, without task_post_fork, which runs beside task_init_privileged.
traced() { sed -n "/post_fork/d; s/^$1://p" "$RECORDS/trace" | xargs; }
