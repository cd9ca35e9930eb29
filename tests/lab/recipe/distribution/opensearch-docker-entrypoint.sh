#!/bin/bash
# Takes the same command and variables as the official image's entrypoint.
set -euo pipefail
[[ ${1:-opensearch} == opensearch ]] || exec "$@"

# Applies to the launcher's helper JVMs too, which do not read jvm.options.
export _JAVA_OPTIONS=-XX:TieredStopAtLevel=1

mapfile -d '' options < <(env -0 | sed -znE 's/^[a-z0-9_]+\.[a-z0-9_.]+=.+/-E&/p')
case ${DISABLE_SECURITY_PLUGIN:-}/${DISABLE_INSTALL_DEMO_CONFIG:-} in
  true/*) options+=(-Eplugins.security.disabled=true) ;;
  */true) ;;
  *) bash plugins/opensearch-security/tools/install_demo_configuration.sh -y -i -s ;;
esac
exec bin/opensearch "${options[@]}" "${@:2}"
