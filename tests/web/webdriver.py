"""A browser: headless Chromium, driven over WebDriver with the standard library alone."""

import base64
import json
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the key of an element's id, as the standard has it
KEYS = {"Tab": "\ue004", "Enter": "\ue007", "Escape": "\ue00c", "Shift": "\ue008"}
ARGUMENTS = [
    "--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--no-first-run", "--disable-sync",
    # Nothing but the page is to be reached.
    "--disable-background-networking", "--disable-component-update", "--disable-domain-reliability",
    "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1 , EXCLUDE *.localhost",
]  # fmt: skip


def missing() -> str:
    """Why there is no browser here; "" where there is one."""
    absent = [name for name in ("chromium", "chromedriver") if shutil.which(name) is None]
    return f"{' and '.join(absent)} not installed: scripts/setup browser" if absent else ""


class Browser:
    """One window. `close` ends it and its driver."""

    def __init__(self):
        # Chromium's child processes may still write to it while they exit.
        self.profile = tempfile.TemporaryDirectory(prefix="drover-web-", ignore_cleanup_errors=True)
        self.driver = subprocess.Popen(
            ["chromedriver", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )
        self.address, self.session = "", ""
        for line in self.driver.stdout or []:
            if "successfully on port" in line:
                self.address = f"http://127.0.0.1:{line.rstrip('.').split()[-1].rstrip('.')}"
                break
        options = {"args": [*ARGUMENTS, f"--user-data-dir={self.profile.name}"]}
        wanted = {"alwaysMatch": {"goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"}}}
        self.session = self._ask("POST", "/session", {"capabilities": wanted})["sessionId"]

    def _ask(self, method: str, path: str, body: dict | None = None):
        if self.session:
            path = f"/session/{self.session}{path}"
        data = None if method == "GET" else json.dumps(body or {}).encode()
        request = urllib.request.Request(self.address + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(json.load(error)["value"]["message"]) from None

    def close(self) -> None:
        """Ends the browser, and then its driver."""
        self._ask("DELETE", "")
        self.driver.terminate()
        self.driver.wait()
        if self.driver.stdout:
            self.driver.stdout.close()
        self.profile.cleanup()

    def command(self, name: str, **parameters):
        """One command of Chromium's own protocol."""
        return self._ask("POST", "/goog/cdp/execute", {"cmd": name, "params": parameters})

    def size(self, width: int, height: int) -> None:
        """Of the page, not of a window around it."""
        phone = width < 600
        self.command(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=phone
        )

    def media(self, **features: str) -> None:
        """media(prefers_color_scheme="dark")"""
        wanted = [{"name": name.replace("_", "-"), "value": value} for name, value in features.items()]
        self.command("Emulation.setEmulatedMedia", features=wanted)

    def open(self, url: str) -> None:
        """Goes there; a new # alone does not load the page again."""
        self._ask("POST", "/url", {"url": url})

    def run(self, script: str, *arguments):
        """What a function with that body returns."""
        return self._ask("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def text(self, selector: str = "body") -> str:
        """As it is seen; "" where there is no such element."""
        return self.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def texts(self, selector: str) -> list[str]:
        """The accessible label or text of every matching element."""
        script = "return [...document.querySelectorAll(arguments[0])].map((one) => one.ariaLabel ?? one.textContent)"
        return self.run(script, selector)

    def wait(self, what: str, holds, seconds: float = 15):
        """What `holds()` returns as soon as it is true; `what` is said where it never is."""
        end = time.monotonic() + seconds
        while not (found := holds()):
            if time.monotonic() > end:
                raise AssertionError(f"no {what} after {seconds} s; the page says:\n{self.text()}")
            time.sleep(0.05)
        return found

    def see(self, text: str, selector: str = "body", seconds: float = 15) -> None:
        """Waits for a text."""
        self.wait(f"“{text}”", lambda: text in self.text(selector), seconds)

    def click(self, label: str) -> None:
        """A button or link by what it says, as a person with a mouse does."""
        script = """const there = document.querySelector('dialog[open]') ?? document;
            return [...there.querySelectorAll('button, a, summary')].find(one => [one.innerText.trim(), one.ariaLabel].includes(arguments[0]) && one.checkVisibility() && !one.disabled) ?? null"""
        self.wait(f"button “{label}”", lambda: self._try_click(self.run(script, label)))

    def _try_click(self, element: dict | None) -> bool:
        """False if there is no element, or a redraw has replaced it since it was found."""
        if element is None:
            return False
        try:
            self._ask("POST", f"/element/{element[ELEMENT]}/click")
        except AssertionError as error:
            if "stale element reference" in str(error):
                return False
            raise
        return True

    def press(self, *keys: str) -> None:
        """Keys one after the other: press("Tab", "Enter"), press("2.19.1")."""
        for key in keys:
            actions = [{"type": kind, "value": one} for one in KEYS.get(key, key) for kind in ("keyDown", "keyUp")]
            self._ask("POST", "/actions", {"actions": [{"type": "key", "id": "keys", "actions": actions}]})

    def tab_to(self, label: str) -> None:
        """Leads the keyboard to that button by the Tab key alone."""
        for _ in range(40):
            self.press("Tab")
            if self.run("return document.activeElement.innerText") == label:
                return
        raise AssertionError(f"no Tab leads to {label}")

    def complaints(self) -> list[str]:
        """What the console got since the last time, refusals by the policy among it."""
        return [entry["message"] for entry in self._ask("POST", "/se/log", {"type": "browser"})]

    def picture(self, path: str, whole: bool = False) -> None:
        """A PNG of what is seen, or of the whole page."""
        shot = self.command("Page.captureScreenshot", format="png", captureBeyondViewport=whole)
        with open(path, "wb") as file:
            file.write(base64.b64decode(shot["data"]))
