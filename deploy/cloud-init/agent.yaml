#cloud-config
# Installs and enrolls drover-agent on a Debian or Ubuntu image that has Docker, Compose and curl.
# Replace the token, the package's URL and checksum, the controller's address and the policy.
# See docs/how-to/enroll-hosts.md.
write_files:
  - path: /run/drover-join-token
    permissions: "0600"
    content: REPLACE_WITH_TOKEN
  - path: /etc/drover/agent.yaml
    permissions: "0644"
    content: |
      project_roots: [/srv/search]
      images: [docker.io/opensearchproject/opensearch]
      verbs: all

runcmd:
  - |
    set -e
    trap 'rm -f /run/drover-join-token' EXIT
    package=/var/cache/drover-agent.deb
    curl --fail --location --retry 5 --output $package https://packages.example.org/drover-agent.deb
    echo "REPLACE_WITH_SHA256  $package" | sha256sum --check
    dpkg --force-confold --install $package
    # Exit status 1 can be temporary; 2 is a refusal.
    attempts=30
    until drover-agent join --token-file /run/drover-join-token controller.example.org:7441; do
      [ $? = 1 ] && [ $((attempts -= 1)) -gt 0 ] || exit 1
      sleep 10
    done
    systemctl enable --now drover-agent
