# Settings of drover-web. Every line shows its default or an example; none is needed.
# Files that are named without a folder are beside this one.

# Where the page listens. Without `tls` only this machine itself can be meant.
#listen: 127.0.0.1:7442

# What every link begins with; FLEET stands for the fleet's name.
#url: http://FLEET.localhost:7442

# The certificate is made on the controller's machine: drover operator create web --role operator.
# The page can do at most what it may.
#controller: {address: localhost:7441, certificate: web.pem}

# To be reached from other machines.
#tls: {certificate: page.pem, key: page.key}

# A proxy in front that signs people in. It sends its secret in the header drover-proxy-secret.
#proxy: {peers: [10.0.0.5], secret_file: proxy.secret, user: Remote-User, groups: Remote-Groups, roles: {search-ops: operator, staff: viewer}}

# For programs. Without `may` a token is good for all that its role may.
#tokens: [{name: prometheus, role: viewer, file: prometheus.token, may: [metrics]}]

# Whom to tell when a rollout needs somebody, and which system may let one go on: docs/how-to/notifications.md.
#notify: [{name: ops, type: slack, url_file: slack.url, clusters: [search-*], tell: needs-you}]
#ask: [{clusters: [search-*], url: "https://change.example/drover", secret_file: desk.secret, every: 30s, until: 12h}]

# The key that signs the sessions, and what was told.
#data_folder: /var/lib/drover-web

# debug, info, warning or error.
#log_level: info
