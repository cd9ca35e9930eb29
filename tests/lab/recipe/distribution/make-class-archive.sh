#!/bin/bash
# Runs in the image build: boots a secured node once and keeps only its class-data archive, which shortens later boots.
set -euo pipefail
archive=$PWD/opensearch.jsa
cp -a config /tmp/config
echo "-XX:ArchiveClassesAtExit=$archive" >> config/jvm.options
env OPENSEARCH_INITIAL_ADMIN_PASSWORD=Only-for-this-b00t network.host=127.0.0.1 discovery.type=single-node \
  ./opensearch-docker-entrypoint.sh > /tmp/boot.log 2>&1 &
node=$!
until grep -qs "Node '.*' initialized" /tmp/boot.log; do
  if ((SECONDS > 400)) || ! kill -0 "$node"; then
    grep -v '^\s*at \|\[cds' /tmp/boot.log | tail -n 16
    exit 1
  fi
  sleep 0.5
done
kill "$node"
wait "$node" || true
test -s "$archive"
rm -rf config data/* logs/* securityadmin_demo.sh
mv /tmp/config config
rm -rf /tmp/boot.log /tmp/opensearch-* /tmp/hsperfdata_opensearch
echo "-XX:SharedArchiveFile=$archive" >> config/jvm.options
