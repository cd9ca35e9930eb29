# Controller and web UI. The first start is described in docs/getting-started/containers.md.
x-common: &common
  # Without TLS the web UI listens only on loopback, which a published port cannot reach.
  network_mode: host
  restart: unless-stopped
  stop_grace_period: 20s
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

services:
  controller:
    <<: *common
    image: drover-controller
    pull_policy: never
    command: ["--advertise", "${DROVER_ADVERTISE:?set it in .env to the HOST:PORT that agents connect to}"]
    volumes:
      - controller:/var/lib/drover
      - ./controller:/etc/drover:ro
    tmpfs: [/tmp, "/run/drover:uid=100,gid=101,mode=0750"]
    healthcheck:
      test: [CMD, drover, operator, ls]
      interval: 10s

  web:
    <<: *common
    image: drover-web
    pull_policy: never
    volumes:
      - web:/var/lib/drover-web
      - ./web:/etc/drover:ro

volumes:
  controller:
  web:
