# Configuration of drover-controller. All keys are optional, and show their default or an example.

# Directory for the database, CA and keys. Only one controller can use it at a time.
#data_folder: /var/lib/drover

# A PostgreSQL database instead of SQLite, for standby controllers. Most fleets do not need it.
#database: {url: "postgresql://drover@pg1/drover?sslmode=verify-full", password_file: /etc/drover/database.password}

# Listen address for agents and remote operators (mutual TLS).
#agent_listen: 0.0.0.0:7441

# Address that agents connect to, as printed by `drover token create`. The default is this
# machine's host name with the port above.
#agent_address: controller.example:7441

# Socket for the local drover command. Anyone who can open it is an admin.
#control_socket: /run/drover/control.sock

# Group that can open the socket, in addition to root.
#control_group: drover

# Fleet name in certificates. Random by default, and fixed when the CA is created.
#fleet: production

# Retention of host and operator events. A rollout's events are kept as long as the rollout.
#keep_events: 2160h

# Retention of plans that were never started.
#keep_plans: 168h

# Retention of finished rollouts and campaigns. By default they are kept forever. Upgrades that can
# be rolled back are never deleted.
#keep_rollouts: 8760h

# debug, info, warning or error.
#log_level: info

# gRPC server reflection, for debugging with generic clients.
#reflection: false

# Time between health checks of a cluster.
#health_interval: 30s

# Time between lookups of newer releases in the clusters' registries. By default, only commands look them up.
#version_check_interval: 12h

# Operator certificates that their holder can renew. List only those of drover-web.
#renewable_certificates: [web]
