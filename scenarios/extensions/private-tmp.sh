#!/bin/bash
# Each job has its own /tmp and /dev/shm, shared by its steps, sbcast and logins, and removed at its end.
# A task does not run if it cannot get its SELinux context; scenarios/security-modules has the kernels in which it can.
# job_container.conf(5)
# shellcheck disable=SC2016 # the tasks expand them
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/extensions.sh"

write_site_files() {
  BASE=$DIR/base CONF=$DIR/etc/job_container.conf
  cat >"$CONF" <<CONF
AutoBasePath=true
BasePath=$BASE/%n
NodeName=n2 Dirs=/var/tmp Shared=true EntireStepInNS=true InitScript=$DIR/init CloneNSScript=$DIR/clone CloneNSEpilog=$DIR/clone
NodeName=n3 BasePath=none
NodeName=n4 InitScript=/bin/false
CONF
  printf '%s\n' '#!/bin/sh' "echo init \$SLURM_JOB_USER >>$RECORDS/notes" >"$DIR/init"
  printf '%s\n' '#!/bin/sh' "echo clone \$(nsenter --mount=\$SLURM_NS ls /var/tmp) >>$RECORDS/notes" >"$DIR/clone"
  chmod +x "$DIR"/{init,clone}
  printf 'function slurm_job_%s() end\n' submit modify >"$DIR/etc/job_submit.lua"
  # As under systemd.
  mount --make-rshared /
}
start_site plain NamespaceType=namespace/tmpfs PrologFlags=Contain JobSubmitPlugins=lua
mount -t tmpfs host /tmp && touch /tmp/of-host
inside() { as alice srun -Q --overlap --jobid "$JOB" "$@" 2>&1 | xargs; }

submit alice -w n1 -o "$WORK/out" --wrap 'touch /tmp/a /dev/shm/b; stat -c "%U %a" /tmp; exec sleep 1000'
await 15 "alice 700" cat out
expect "/dev/shm: /tmp:" "$(as alice srun -Q -w n1 ls -A /dev/shm /tmp | xargs)" "another job"
expect of-host "$(as alice srun -Q -w n3 ls /tmp)"
restart_node n1
eventually 15 as alice sbcast -j "$JOB" out /tmp/sent
expect "" "$(inside --mpi=pmix sh -c 'test -d "$PMIX_SERVER_TMPDIR"')"
expect "/dev/shm: b /tmp: a sent" "$(inside ls /dev/shm /tmp)"

install_pam -N n1
expect_part "the site has not set up pam_namespace" "$(log_in alice true)"
echo "/run/muster-login none tmpfs:create=0755,root,root:noinit root" >"$DIR/etc/namespace.conf"
mount --bind "$DIR/etc/namespace.conf" /etc/security/namespace.conf
sed -i '1a session required pam_namespace.so' /etc/pam.d/login
must log_in alice 'ls /dev/shm /tmp >seen'
expect "/dev/shm: b /tmp: a sent" "$(xargs <seen)"
expect of-host "$(ls /tmp)"

# Removal follows no link, enters no mount, and takes any depth.
mkdir kept && touch kept/file
expect "" "$(inside sh -c "cd /tmp; ln -s $WORK/kept link; mkdir -p mounted $(printf 'd/%.0s' {1..3000})")"
mount --bind kept "$BASE/n1/$JOB/_tmp/mounted"
cancel "$JOB"
expect "mounted file" "$(ls "$BASE/n1/$JOB/_tmp") $(ls kept)"
umount "$BASE/n1/$JOB/_tmp/mounted"
# The next start removes that, and what a reboot leaves of a job when the spool is lost.
mkdir -p "$BASE"/n1/{900/_tmp,901} && printf n1 >"$BASE/n1/900/.node"
restart_node n1
await 15 901 ls "$BASE/n1"
expect "" "$(ls "$DIR/spool/n1/namespaces")"

must as alice srun -Q -w n2 sh -c 'touch /var/tmp/c; ls /tmp; grep -c _var_tmp /proc/$PPID/mountinfo'
expect "of-host 1" "$(xargs <<<"$OUT")"
await 15 "" ls "$BASE/n2"
expect "init alice / clone / clone c" "$(noted)"
submit alice -w n4
await 15 "Prolog error" sinfo -h -n n4 -o %E
expect_part "Job namespace: InitScript: exit status: 1" "$(cat "$DIR/log/n4.out")"
expect "" "$(ls "$BASE/n4")"

submit_filter <<<'function slurm_job_submit(job) if job.req_context == "u:r:none_t" then job.selinux_context = job.req_context end end'
must as alice srun --context=not-granted true
submit alice --context=u:r:none_t -o "$WORK/out" --wrap "touch $WORK/ran"
await_state "$JOB" FAILED
expect u:r:none_t "$(job_values SELinuxContext)"
expect_part 'cannot set the SELinux context "u:r:none_t"' "$(cat out)"
run as alice srun true : --context=u:r:none_t touch ran
expect_part "cannot set the SELinux context" "$ERR"
[ ! -e ran ] || wrong "a task ran without its context"

must muster adopt "$DIR/etc" --dry-run
expect_match ".*enforced +job_container.conf.*" "$OUT"
echo Dirs=tmp >>"$CONF"
run scontrol reconfigure
expect_match "1 .*job_container.conf:6: Dirs takes.*" "$RC $ERR"
