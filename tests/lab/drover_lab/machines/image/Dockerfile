ARG BASE
FROM ${BASE}
ARG PACKAGES
ENV container=docker DEBIAN_FRONTEND=noninteractive
RUN apt-get update && apt-get install -y --no-install-recommends ${PACKAGES}
ARG REGISTRY
# The masked units would change the shared kernel. An NSS module before `dns` crashes a static program that loads it.
RUN systemctl mask systemd-sysctl systemd-binfmt systemd-modules-load systemd-pstore fstrim.timer apt-daily.timer \
      apt-daily-upgrade.timer \
 && sed -i 's/^hosts:.*/hosts: files myhostname dns/' /etc/nsswitch.conf \
 && mkdir -p /etc/docker \
 && echo "{\"iptables\": false, \"dns\": [\"127.0.0.11\"], \"insecure-registries\": [\"${REGISTRY}\"]}" > /etc/docker/daemon.json
COPY boot /boot-machine
WORKDIR /packages
VOLUME /var/lib/docker
STOPSIGNAL SIGRTMIN+3
CMD ["/boot-machine"]
