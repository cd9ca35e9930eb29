# shellcheck shell=sh
# Runs as root on a host. It reads the name of a step, then that step's values, from standard input, and answers with
# KEY=VALUE lines and @drover:done. An error ends the script; its last line is then the cause.
set -eu
umask 022
cd /
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
service=drover-agent.service
policy=/etc/drover/agent.yaml
staged=
trap 'rm -f "$staged"' EXIT
trap 'exit 1' HUP INT PIPE TERM

fail() {
  printf '%s\n' "$1"
  exit 1
}

digest_of() {
  if [ -e "$1" ]; then sha256sum < "$1" | cut -c 1-64; fi
}

# The service does not get the variables of this login either.
run() {
  env -i PATH="$PATH" "$@"
}

property() {
  printf '%s\n' "$properties" | sed -n "s/^$1=//p"
}

# receive FILE
receive() {
  read -r size digest
  head -c "$size" > "$1"
  [ "$(digest_of "$1")" = "$digest" ] || fail "the copy has the wrong SHA-256 digest"
}

# stage PATH, then commit MODE PATH: replaces a file in one step.
stage() {
  mkdir -p "${1%/*}"
  staged=$(mktemp "${1%/*}/.drover-new.XXXXXX")
}

commit() {
  chmod "$1" "$staged"
  sync "$staged"
  mv -fT "$staged" "$2"
}

step_facts() {
  echo "platform=$(uname -sm)"
  echo "hostname=$(uname -n)"
  [ -d /run/systemd/system ] || return 0
  echo "systemd=yes"
  echo "boot=$(cat /proc/sys/kernel/random/boot_id)"
  if [ -S /var/run/docker.sock ]; then echo "docker=yes"; fi
  if [ -x /snap/bin/docker ]; then
    echo "docker_root=$(run timeout 20 /snap/bin/docker info --format '{{.DockerRootDir}}' 2> /dev/null)"
  fi
  if [ -e /var/lib/drover-agent/pending-join.pem ]; then echo "joining=yes"; fi
  if [ -e /var/lib/drover-local/clients.lock ]; then echo "single_host=yes"; fi
  properties=$(systemctl show -p LoadState,ActiveState,UnitFileState,FragmentPath,MainPID,ExecStart,Environment $service)
  printf '%s\n' "$properties"
  program=$(property ExecStart | sed -n 's/^{ path=\([^;]*\) ;.*/\1/p')
  program=${program:-$(command -v drover-agent || echo /usr/local/bin/drover-agent)}
  printf 'program=%s\n' "$program"
  file=$(readlink -m "$program")
  agent=$file
  [ -e "$file" ] && [ "${program##*/}" = drover-agent ] || return 0
  echo "digest=$(digest_of "$file")"
  echo "version=$(run "$file" --version 2> /dev/null | sed -n 's/^drover-agent //p')"
  if { dpkg-query -S "$file" || rpm -qf "$file" || pacman -Qo "$file"; } > /dev/null 2>&1; then echo "packaged=yes"; fi
  if [ "$(readlink "/proc/$(property MainPID)/exe")" = "$file" ]; then echo "runs_program=yes"; fi
}

# The copy has no name, so it disappears with this shell, however that ends.
step_copy() {
  for directory in /var/tmp /tmp /usr/local/bin; do
    staged=$(mktemp "$directory/.drover-new.XXXXXX") || continue
    exec 5< "$staged"
    rm "$staged"
    agent=/proc/$$/fd/5
    chmod 700 "$agent"
    if [ -x "$agent" ]; then # not on a noexec mount
      receive "$agent"
      return
    fi
  done
  fail "no program can be written to /var/tmp, /tmp or /usr/local/bin and run there"
}

step_inspect() {
  report=$(run "$agent" inspect) || {
    case $? in
      1) ;;
      127) echo "the agent needs shared libraries that this host lacks. Use --agent with the drover-agent of a package or the archive" ;;
      *) echo "the agent does not run there, or is too old for this command" ;;
    esac
    exit 1
  }
  if [ -e $policy ]; then run "$agent" --policy $policy check-policy > /dev/null; fi
  printf 'report=%s\n' "$report"
}

step_probe() {
  read -r digest address
  if run "$agent" probe -- "$address" "$digest"; then echo "reached=yes"; fi
}

step_agent() {
  read -r digest
  stage "$file"
  cat "$agent" > "$staged"
  [ "$(digest_of "$staged")" = "$digest" ] || fail "the copy has the wrong SHA-256 digest"
  commit 755 "$file"
}

step_unit() {
  read -r unit
  stage "$unit"
  receive "$staged"
  commit 644 "$unit"
}

step_policy() {
  read -r planned
  stage $policy
  receive "$staged"
  run "$program" --policy "$staged" check-policy > /dev/null
  [ "$(digest_of $policy)" = "$planned" ] || fail "$policy has changed since the plan, and was not replaced"
  commit 644 $policy
}

step_join() {
  read -r name
  read -r address
  read -r force
  read -r token
  # printf is built into the shell, so the token is in no process's arguments.
  printf '%s\n' "$token" | run "$program" join --token-file - --name "$name" ${force:+--force} -- "$address"
}

step_enable() {
  systemctl enable --quiet --no-reload $service
}

step_start() {
  systemctl daemon-reload
  systemctl restart $service || fail "see why on the host: journalctl -u drover-agent"
}

step_status() {
  systemctl show -p StatusText $service
}

echo @drover:done
while read -r step; do
  "step_$step"
  echo @drover:done
done
