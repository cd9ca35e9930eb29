# Configuration of drover-web. All keys are optional, and show their default or an example.
# Relative paths start from this file's directory.

# Listen address. Without `tls`, it must be a loopback address.
#listen: 127.0.0.1:7442

# Base URL for links. FLEET is the fleet's name.
#url: http://FLEET.localhost:7442

# Create the certificate on the controller's machine: drover operator create web --role operator.
# Its role is the highest that a web UI user can have.
#controller: {address: localhost:7441, certificate: web.pem}

# Server certificate, for access from other machines.
#tls: {certificate: page.pem, key: page.key}

# An authenticating reverse proxy. It sends its secret in the header drover-proxy-secret.
#proxy: {peers: [10.0.0.5], secret_file: proxy.secret, user: Remote-User, groups: Remote-Groups, roles: {search-ops: operator, staff: viewer}}

# API tokens. Without `may`, a token has all permissions of its role.
#tokens: [{name: prometheus, role: viewer, file: prometheus.token, may: [metrics]}]

# Notifications and external approvals; see docs/how-to/notifications.md.
#notify: [{name: ops, type: slack, url_file: slack.url, clusters: [search-*], tell: needs-you}]
#ask: [{clusters: [search-*], url: "https://change.example/drover", secret_file: desk.secret, every: 30s, until: 12h}]

# Directory for the session signing key and the record of sent notifications.
#data_folder: /var/lib/drover-web

# debug, info, warning or error.
#log_level: info
