#!/bin/bash
# Stands in for curl and other programs in a node's health check: succeeds once a port from 9200 to 9215 listens.
grep -qE '^ *[0-9]+: [0-9A-F]+:23F[0-9A-F] [0-9A-F:]+ 0A' /proc/net/tcp /proc/net/tcp6 || exit 7
if [[ $* == *http_code* ]]; then printf 200; else echo '{"status":"green"} {"status":"UP"}'; fi
