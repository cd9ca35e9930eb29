# Settings of drover-controller. Every line shows its default; none is needed.

# Database, authority and keys. Only one controller can use it at a time.
#data_folder: /var/lib/drover

# Where agents, and operators with a certificate, connect (TLS, client certificates).
#agent_listen: 0.0.0.0:7441

# What agents dial; part of the command that `drover token create` prints. The default is this
# machine's name with the port above.
#agent_address: controller.example:7441

# The socket of the drover command on this machine. Whoever may open it is an administrator.
#control_socket: /run/drover/control.sock

# The group that may open it, beside root.
#control_group: drover

# Name of the fleet in the certificates; chosen at random when the authority is made, fixed then.
#fleet: production

# How long the fleet's events are kept: hosts that came and went, what operators did. Those of a
# rollout stay as long as the rollout.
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

# Operator certificates that their holder can renew. List only those of drover-web.
#renewable_certificates: [web]
