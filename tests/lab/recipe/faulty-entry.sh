#!/bin/bash
# The entry point of a bad release, which fails as $FAULT says. It passes a trial start, which has no network.
home=/usr/share/opensearch
[[ -e /sys/class/net/eth0 ]] || exec $home/entry.sh

# crash_after COMMAND...: runs the node, and ends as after a full heap once the command has returned.
crash_after() {
  $home/entry.sh &
  local node=$!
  trap 'kill $node; wait $node; exit 143' TERM
  "$@" &
  wait $!
  kill -KILL $node
  echo "java.lang.OutOfMemoryError: Java heap space" >&2
  exit 127
}

request() {
  until rm /tmp/crash 2> /dev/null; do sleep 0.2; done
}

some_service() {
  until (: < /dev/tcp/127.0.0.1/9200) 2> /dev/null; do sleep 0.5; done
  sleep 30
}

translogs() { echo "$home"/data/nodes/0/indices/*/*/translog/*.tlog; }

open_shard() {
  while [[ $(translogs) == "$1" ]]; do sleep 0.01; done
}

if [[ $FAULT == per-node ]]; then FAULT=$(cat "/snap/fault-$(printenv node.name)" 2> /dev/null); fi

case $FAULT in
  "") ;;
  wrong-port) exec env transport.publish_port=9 $home/entry.sh ;;
  bootstrap-check) unset LD_PRELOAD; ulimit -n 4096 ;;
  jvm-option) OPENSEARCH_JAVA_OPTS+=" -XX:+NoSuchOption" ;;
  startup-exception) exec env transport.bind_host=10.77.0.250 $home/entry.sh ;;
  large-heap) OPENSEARCH_JAVA_OPTS="-Xms2g -Xmx2g -XX:+AlwaysPreTouch" ;;
  fills-disk) head -c 600M /dev/zero > $home/data/filler 2> /dev/null ;;
  deletes-stop-words) rm -f $home/config/analysis/stop.txt ;;
  crash-on-request)
    trap "exit 143" TERM
    while [[ -e /tmp/hold ]]; do sleep 0.2; done
    crash_after request ;;
  crash-in-service) crash_after some_service ;;
  crash-on-shard) crash_after open_shard "$(translogs)" ;;
  *) echo "faulty-entry.sh: unknown FAULT '$FAULT'" >&2; exit 2 ;;
esac
exec $home/entry.sh
