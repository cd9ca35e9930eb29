# shellcheck shell=sh
# Runs as the SSH user, and starts a root shell that reads steps.sh from standard input.
exec 2>&1
echo "client=${SSH_CONNECTION%% *}"
# shellcheck disable=SC2016
loader='echo @drover:root; read -r size && eval "$(head -c "$size")"'
if [ "$(id -u)" = 0 ]; then exec /bin/sh -c "$loader"; fi
if ! command -v sudo > /dev/null; then
  echo "sudo is not installed"
  exit 1
fi
# The password is sent only in answer to this prompt, so no other program can read it.
exec sudo -S -p '@drover:password
' /bin/sh -c "$loader"
