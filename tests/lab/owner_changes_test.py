#!/usr/bin/env python3
"""The owner changes something around a node, and then types one command. Usage: owner_changes_test.py BIN [TEST...]"""

import re
import shutil
import sys
import unittest
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from drover_lab import base_image, check, companion, hosts, images, registry, secured, settings, terminal
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, run, wait_until, write_file
from repair_test import REPAIR, SINGLE, RepairCase
from safeguards_test import HOME, PORT, REFUSED, node
from single_host_test import HOST, NEW, OLD, UPGRADE

RESTART = ("restart", ".", "--yes", "--accept-downtime")
DISABLED = "plugins.security.disabled=true"
ENABLED = "plugins.security.disabled=false"
EARLIER = "2.19.3"
ROLLED_BACK = 6
SECURED = images.reference(NEW, secured.REPOSITORY)
CERTIFICATES = f"      - ./certs:{HOME}/config/certs:ro\n"
YEAR = timedelta(days=365)


def write_certificates(directory, lifetime):
    """A new CA, and the node's certificate. Returns when that expires."""
    now = datetime.now(UTC)
    keys = {name: rsa.generate_private_key(65537, 2048) for name in ("ca", "node")}
    names = {name: x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)]) for name in keys}
    directory.mkdir(parents=True, exist_ok=True)
    for name, key in keys.items():
        ends = now + (YEAR if name == "ca" else lifetime)
        builder = x509.CertificateBuilder(names["ca"], names[name], key.public_key(), x509.random_serial_number(), now - YEAR, ends)
        certificate = builder.add_extension(x509.BasicConstraints(name == "ca", None), True).sign(keys["ca"], hashes.SHA256())
        (directory / f"{name}.pem").write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
        (directory / f"{name}-key.pem").write_bytes(
            key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
    return now + lifetime


class OwnerCase(RepairCase):
    def setUp(self):
        super().setUp()
        self.password = hosts.folder(HOST) / "password"
        write_file(self.password, secured.ADMINISTRATOR[1] + "\n")
        self.login = ("--password-file", str(self.password))

    def use_tls(self, tls):
        access = Access(str(self.directory / "certs/ca.pem"), *secured.ADMINISTRATOR, check_hostname=False)
        self.client = Cluster([f"{'https' if tls else 'http'}://{settings.host_address(HOST)}:{PORT}"], access if tls else None)

    def start_with_plugin(self, state, mounts=CERTIFICATES, lifetime=YEAR, *variables):
        expires = write_certificates(self.directory / "certs", lifetime)
        self.use_tls(state == ENABLED)
        self.start(node("opensearch", SECURED, SINGLE, state, *secured.NODE_SETTINGS, *variables, more=mounts))
        self.seed()
        return expires

    def says(self, command, status, *texts):
        """Lines are joined, because a screen wraps them."""
        output = self.expect(self.drover(*command), status)
        print(output, file=sys.stderr)
        for text in texts:
            self.assertIn(text, " ".join(output.split()))
        return output


class SecurityTest(OwnerCase):
    def test_on_and_off(self):
        self.start_with_plugin(DISABLED)
        self.edit(DISABLED, ENABLED)
        self.says((*RESTART, *self.login), 0, "needs a login before it stops the node", "has security now")
        self.use_tls(True)
        self.assert_cluster(NEW)

        self.edit(ENABLED, DISABLED)
        self.says(RESTART, 0, "has no security now")
        self.use_tls(False)
        self.assert_cluster(NEW)
        self.password.unlink()
        self.says(("--local", "status"), 0, "othing needs attention")


class LongAccessTest(OwnerCase):
    def test_security_without_a_login_and_with_a_wrong_one(self):
        self.start_with_plugin(DISABLED)
        self.edit(DISABLED, ENABLED)
        before = self.snapshot()
        self.says(RESTART, REFUSED, "nothing was stopped", "--password-file")
        self.assertEqual(self.snapshot(), before)
        wrong = hosts.folder(HOST) / "wrong"
        write_file(wrong, "wrong\n")
        output = self.says((*RESTART, "--password-file", str(wrong)), 1, "refuses that login")
        self.expect(self.type_hint(output, r"rollout watch \S+", *self.login), 0, "Restarted")
        self.use_tls(True)
        self.assert_cluster(NEW)

    def test_a_rollback_restores_an_earlier_password(self):
        write_certificates(self.directory / "certs", YEAR)
        self.use_tls(True)
        image = images.reference(EARLIER, secured.REPOSITORY)
        self.start(node("opensearch", image, SINGLE, ENABLED, *secured.NODE_SETTINGS, more=CERTIFICATES))
        self.seed()
        secured.make_user(self.client)
        login = ("--user", secured.USER, *self.login)
        write_file(self.password, secured.PASSWORD + "\n")
        self.says((*UPGRADE, *login), 0)
        changed = secured.PASSWORD.upper() + "-b"
        self.call("PUT", f"/_plugins/_security/api/internalusers/{secured.USER}", {"password": changed, "backend_roles": ["admin"]})
        write_file(self.password, changed + "\n")
        output = self.says(("rollback", ".", "--yes"), 1, "passwords return", "refuses the stored password")
        write_file(self.password, secured.PASSWORD + "\n")
        self.expect(self.type_hint(output, r"rollout watch \S+", *login), ROLLED_BACK, "Rolled back")
        self.assert_cluster(EARLIER)

    def test_one_change_of_security_and_the_tag(self):
        write_certificates(self.directory / "certs", YEAR)
        self.use_tls(True)
        image = images.reference(EARLIER, secured.REPOSITORY)
        self.start(node("opensearch", image, SINGLE, ENABLED, *secured.NODE_SETTINGS, more=CERTIFICATES))
        self.seed()
        self.edit(ENABLED, DISABLED)
        self.edit(image, SECURED)
        self.says(("upgrade", ".", "--from-files", "--yes", "--accept-downtime", *self.login), REFUSED, f"with {image} in the Compose file")
        self.assertNotIn("--from-files", self.says(RESTART, REFUSED, f"back to {image}; apply the change of security", f"--to {NEW}"))
        self.edit(SECURED, image)
        self.says(RESTART, 0, "has no security now")
        self.says(UPGRADE, 0)
        self.use_tls(False)
        self.assert_cluster(NEW)

    def test_security_cannot_be_rolled(self):
        names = ("opensearch", "second")
        write_certificates(self.directory / "certs", YEAR)
        discovery = (f"discovery.seed_hosts={','.join(names)}", "cluster.initial_cluster_manager_nodes=opensearch")
        self.start("".join(node(name, SECURED, f"node.name={name}", *discovery, DISABLED, *secured.NODE_SETTINGS, more=CERTIFICATES)
                           for name in names), names)
        self.seed(2)
        self.edit(DISABLED, ENABLED)
        output = self.says(RESTART, REFUSED, "could not join the other nodes", "nothing was stopped")
        self.expect(terminal.paste(HOST, re.search(r"docker compose [^)]*", " ".join(output.split()))[0], self.directory), 0)
        self.says((*REPAIR, *self.login), 0, "Search is up")
        self.use_tls(True)
        self.assert_cluster(NEW, 2)

    def test_a_new_repository_and_a_renewed_certificate(self):
        (self.directory / "snapshots").mkdir(parents=True)
        expires = self.start_with_plugin(ENABLED, CERTIFICATES + "      - ./snapshots:/snapshots\n", timedelta(seconds=150),
                                         "path.repo=/snapshots")
        self.says(("status", ".", *self.login), 0, "the certificate of node", "expires on")
        self.call("PUT", "/_snapshot/backup?verify=false", {"type": "fs", "settings": {"location": "/snapshots"}})
        denied = f"may not write to {self.directory}/snapshots (owner 0, mode 755)"
        self.says(("snapshot", "verify", "."), REFUSED, denied)
        self.says(("snapshot", "create", "."), 1, denied)
        command = re.search(r"docker run .*", self.says(("snapshot", "setup", "."), 0, denied))[0]
        self.expect(terminal.paste(HOST, command, self.directory), 0)
        self.says(("snapshot", "create", "."), 0)

        wait_until("the expiry", lambda: datetime.now(UTC) > expires, 150, every=1)
        self.says(("status", "."), 0, "expired on")
        self.says(REPAIR, REFUSED, "expired", "restart .")
        self.says(RESTART, REFUSED, "P26", "replace the certificate first")
        write_certificates(self.directory / "certs", YEAR)
        self.says(RESTART, 0, "Restarted")
        self.assert_cluster(NEW)
        self.says(("status", "."), 0, "othing needs attention")


class LongFilesTest(OwnerCase):
    def test_a_restored_data_directory(self):
        self.start_one(OLD)
        data, backup = self.directory / "opensearch-data", self.directory / "backup"
        self.shell(*self.compose, "stop")
        run(["cp", "-a", data, backup])
        [commit] = data.glob("nodes/0/_state/segments_*")
        commit.write_bytes(commit.read_bytes()[:-20])
        self.break_by_up()
        self.says(REPAIR, REFUSED, "restore a backup into an empty one")
        damaged = data.rename(self.directory / "damaged")
        backup.rename(data)
        self.says(REPAIR, 0, f"use the data in {data} instead of {damaged}")
        self.assert_cluster(OLD)

    def test_mounted_files_that_are_lost_and_put_back(self):
        files = ("ca.pem", "node.pem", "node-key.pem")
        self.start_with_plugin(ENABLED, "".join(f"      - ./certs/{name}:{HOME}/config/certs/{name}\n" for name in files))
        certs, copy = self.directory / "certs", self.directory / "copy"
        run(["cp", "-a", certs, copy])
        shutil.rmtree(certs)
        output = self.says((*RESTART, *self.login), REFUSED, f"{certs}/ca.pem", "missing on the host")
        self.assertFalse(certs.exists())
        for command in re.findall(r"docker exec .*? /dev/stdin \S+\.pem", " ".join(output.split())):
            self.expect(terminal.paste(HOST, command, self.directory), 0)
        for name in files:
            self.assertEqual((certs / name).read_bytes(), (copy / name).read_bytes())
            self.assertEqual((certs / name).stat().st_mode, (copy / name).stat().st_mode)

        shutil.rmtree(certs)
        self.shell(*self.compose, "up", "-d", "--force-recreate")
        self.break_by_up()
        self.says(REPAIR, REFUSED, "are empty directories on the host", *(f"{certs}/{name}" for name in files))
        shutil.rmtree(certs)
        copy.rename(certs)
        self.says(REPAIR, 0, "Search is up")
        self.assert_cluster(NEW)

    def test_a_mounted_file_that_only_root_can_read(self):
        file = self.directory / "indexer.yml"
        write_file(file, (base_image.RECIPE / "opensearch.yml").read_text())
        self.start(node("opensearch", images.reference(OLD), SINGLE, more=f"      - ./indexer.yml:{HOME}/config/opensearch.yml\n"))
        self.seed()
        file.chmod(0o600)
        denied = f"may not read {file} (owner 0, mode 600)"
        self.says(RESTART, REFUSED, "nothing was stopped", denied)
        self.shell(*self.compose, "stop")
        self.break_by_up()
        self.paste(self.says(REPAIR, REFUSED, denied, "user 1000"), "docker run")
        self.says(REPAIR, 0)
        self.assert_cluster(OLD)

    def test_an_edit_just_before_a_restart(self):
        self.start_one(OLD)
        container = self.containers()["opensearch"]["Id"]
        hosts.docker(HOST, "exec", container, "sh", "-c", f"echo 'http.max_content_length: 300mb' >> {HOME}/config/opensearch.yml")
        hosts.docker(HOST, "restart", "-t", "0", container)
        self.await_cluster()
        self.says(RESTART, REFUSED, "opensearch.yml was changed inside the container")

    def test_only_the_new_image_starts(self):
        crashes = f"[ -e /host/new-kernel ] && echo java.lang.NullPointerException && exit 1; exec {HOME}/entry.sh"
        registry.tag(OLD, "kernel/opensearch", OLD, entrypoint=["/bin/bash", "-c", crashes])
        registry.tag(NEW, "kernel/opensearch", NEW)
        (self.directory / "host").mkdir(parents=True)
        self.start(node("opensearch", images.reference(OLD, "kernel/opensearch"), SINGLE, more="      - ./host:/host:ro\n"))
        self.seed()
        write_file(self.directory / "host/new-kernel", "")
        self.shell(*self.compose, "stop")
        self.break_by_up()
        self.says(("upgrade", ".", "--to", "patch", *UPGRADE[4:], "--continue"), 0, f"on {OLD} failed", "D1", f"Search is up, on {NEW}")
        self.assert_cluster(NEW)

    def test_dashboards_is_ahead_on_a_floating_tag(self):
        images.ensure(["2.17.1"])
        companion.ensure([NEW])
        registry.tag(NEW, companion.REPOSITORY, "2", source=companion.REPOSITORY)
        self.start(node("opensearch", images.reference("2.17.1"), SINGLE) + f"""  dashboards:
    image: {images.reference("2", companion.REPOSITORY)}
    environment: [OPENSEARCH_HOSTS=http://opensearch:9200, COMPANION_INDEX=.kibana]
""")
        self.seed()
        self.says(("status", "."), 0, "dashboards", "is not ready yet")
        self.says(REPAIR, REFUSED, "is not ready yet")


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
        secured.ensure([EARLIER, NEW])
    unittest.main()
