#!/bin/bash
# Starts a node with a project's settings, as the official entrypoint does, but with a small heap and without helper JVMs.
# Certificates and the security configuration are the image's own. Settings of plugins that it lacks are left out.
set -euo pipefail
[[ ${1:-opensearch} == opensearch ]] || exec "$@"
home=/usr/share/opensearch
conf=/tmp/stand-in
foreign='^(plugins|opendistro[a-z_]*|knn|bootstrap)[.:]'

rm -rf $conf
cp -r /opt/stand-in $conf
touch $conf/own.yml
[[ ! -f $home/config/opensearch.yml ]] || cp $home/config/opensearch.yml $conf/own.yml
awk -v foreign="$foreign" '/^[a-z]/ { skip = $0 ~ foreign } !skip' $conf/own.yml > $conf/opensearch.yml

declare -A settings
while IFS='=' read -r -d '' name value; do
  if [[ $name =~ ^[a-z0-9_]+\.[a-z0-9_.]+$ && -n $value ]]; then settings[$name]=$value; fi
done < <(env -0)
# setting NAME: its value in the environment or in opensearch.yml.
setting() { echo "${settings[$1]:-$(sed -n "s/^$1: *//p" $conf/own.yml | tr -d "\"'\r")}"; }

options=(-Ebootstrap.system_call_filter=false)
for name in "${!settings[@]}"; do
  [[ $name =~ $foreign ]] || options+=("-E$name=${settings[$name]}")
done
[[ -n $(setting network.host) ]] || options+=(-Enetwork.host=0.0.0.0)
if ! { echo "${!settings[*]}"; cat $conf/own.yml; } | grep -E 'discovery(:|\.(type|seed|zen))|initial_[a-z_]*nodes' > /dev/null; then
  options+=(-Ediscovery.type=single-node)
fi
# A vendor's image keeps its data in /var/lib.
data=$(setting path.data)
for directory in /var/lib/*indexer /var/lib/opensearch; do
  if [[ -z $data ]] && mountpoint -q "$directory"; then
    data=$directory
    options+=("-Epath.data=$data")
  fi
done

# The lab has no Security plugin for 1.x. Data that began without it stays without it.
unsecured=${data:-$home/data}/unsecured
if [[ ! -d $home/plugins/opensearch-security ]]; then
  install -D -m 644 /dev/null "$unsecured"
elif [[ -e $unsecured || ${DISABLE_SECURITY_PLUGIN:-} == true || $(setting plugins.security.disabled) == true ]]; then
  options+=(-Eplugins.security.disabled=true)
else
  # shellcheck disable=SC2016
  hash=$(perl -e 'print crypt($ENV{OPENSEARCH_INITIAL_ADMIN_PASSWORD} || "admin", q($2y$04$standinstandinstandin.))')
  echo "{_meta: {type: internalusers, config_version: 2}, admin: {hash: '$hash', backend_roles: [admin]}}" \
    > $conf/security/internal_users.yml
  https=$(setting plugins.security.ssl.http.enabled)
  for option in ssl.{http,transport}.pem{cert_filepath=node.pem,key_filepath=node-key.pem,trustedcas_filepath=ca.pem} \
    "ssl.http.enabled=${https:-true}" ssl.transport.enforce_hostname_verification=false nodes_dn=CN=node \
    authcz.admin_dn=CN=admin allow_default_init_securityindex=true restapi.roles_enabled=all_access; do
    options+=("-Eplugins.security.$option")
  done
fi

runtime=("-XX:SharedArchiveFile=$home/opensearch.jsa" -Djava.security.manager=allow)
for agent in "$home"/agent/opensearch-agent{,-[0-9]*}.jar; do
  [[ ! -f $agent ]] || runtime=("-javaagent:$agent")
done

cd $home
exec java -Xms256m -Xmx256m -XX:+UseParallelGC -XX:MetaspaceSize=256m -XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions \
  -XX:-BytecodeVerificationRemote -Xlog:disable "${runtime[@]}" \
  -Dlog4j2.disable.jmx=true -Dlog4j.shutdownHookEnabled=false -Dopensearch.networkaddress.cache.ttl=5 \
  -Dopensearch.networkaddress.cache.negative.ttl=1 -Dsecurity.default_init.dir=$conf/security \
  -Dopensearch.path.home=$home -Dopensearch.path.conf=$conf -Dopensearch.distribution.type=docker \
  -Dopensearch.bundled_jdk=false -cp "$home/lib/*" org.opensearch.bootstrap.OpenSearch "${options[@]}"
