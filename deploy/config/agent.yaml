# Host policy: what Drover may do on this host. The controller cannot override it. This file must be
# owned by root and not writable by others. Changes take effect without a restart.
#
# The default policy allows nothing.

# Directories that contain the Compose projects that Drover may inspect and change. They must cover
# the project directory and every file that Drover edits, after symlinks are resolved. Files that it
# only reads can be anywhere.
project_roots: []
#  - /srv/search

# Image repositories that may be pulled and run, without a tag. `*` matches any text without a
# slash. A name without a registry means Docker Hub.
images: []
#  - docker.io/opensearchproject/opensearch
#  - registry.example:5000/*

# Allowed operations: `all`, or a list of these.
# Upgrades and restarts: PullImage, SetImage, RestoreFile, StopService, UpService, CopyVolume.
# Rollbacks: RestoreVolume and SetAsideVolume, which retain a stopped container's data in its volume,
# and let the controller read that data and write it to the restored node.
# Removing retained data and backups: RemoveLeftover.
# Running a temporary container for `drover rehearse`: Rehearse.
verbs: []

# Container ports that the controller may connect to through this agent, for cluster files with
# `endpoints: {via: agents}`. Only containers of the projects and images above are reached. If the
# security plugin is off, this gives the controller full access to the data. `verbs: all` does not
# include it.
# reach: [9200]

# Maximum stop timeout, after which the Engine kills a container.
max_stop_time: 10m

# Commands that a cluster file may name in `hooks`, for example to drain a node at a load balancer.
# Only root may be able to change the programs. `verbs: all` includes neither hooks nor actions.
# hooks:
#   lb:
#     run: [/usr/share/drover/hooks/haproxy.py, drain, --socket, "10.0.0.5:9999", --backend, opensearch]
#     undo: [/usr/share/drover/hooks/haproxy.py, enable, --socket, "10.0.0.5:9999", --backend, opensearch]
#   smoke: {run: [/usr/local/sbin/smoke-test], user: nobody, timeout: 2m}

# Commands that `drover host reboot` and `drover host run` may run while this host's nodes are stopped.
# actions:
#   reboot: {run: [/usr/bin/systemctl, reboot], reboots: true, if_exists: /run/reboot-required}
#   engine-upgrade: {unit: upgrade-docker.service, if: [/usr/local/sbin/docker-is-old]}
