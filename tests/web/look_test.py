#!/usr/bin/env python3
"""How every screen looks: on a phone, in light and dark, to the colour-blind, and with names that are markup."""

import os

from page_test import SCREENS, PageTest, main

# The least contrast of a text to what is behind it, and that text.
CONTRAST = """
const numbers = (colour) => {
  const all = colour.match(/[\\d.]+/g).map(Number);
  return (colour.startsWith('color(') ? all.slice(0, 3).map((one) => one * 255) : all.slice(0, 3)).concat(all[3] ?? 1);
};
const over = ([r, g, b, a], under) => [r, g, b].map((one, i) => one * a + under[i] * (1 - a)).concat(1);
const light = (colour) => colour.slice(0, 3).map((one) => one / 255)
  .map((one) => (one <= 0.04045 ? one / 12.92 : ((one + 0.055) / 1.055) ** 2.4))
  .reduce((sum, one, i) => sum + one * [0.2126, 0.7152, 0.0722][i], 0);
const ground = (element) => {
  const own = element ? numbers(getComputedStyle(element).backgroundColor) : [255, 255, 255, 1];
  return own[3] === 1 ? own : over(own, ground(element.parentElement));
};
let worst = [99, ''];
const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (texts.nextNode()) {
  const element = texts.currentNode.parentElement;
  if (!texts.currentNode.data.trim() || !element.checkVisibility()) continue;
  const behind = ground(element);
  const pair = [light(over(numbers(getComputedStyle(element).color), behind)), light(behind)].sort((a, b) => b - a);
  const contrast = (pair[0] + 0.05) / (pair[1] + 0.05);
  if (contrast < worst[0]) worst = [contrast, texts.currentNode.data];
}
return worst;"""

SIGNS_ALONE = """return [...document.querySelectorAll('.sign')]
    .filter((sign) => !sign.querySelector('svg') || !sign.textContent.trim()).length"""


NAMES = {"name", "cluster", "host", "member", "project", "service", "selector", "started_by", "created_by", "env"}
ERRORS = {"reason", "problem", "engine_error", "evidence", "remedy", "text", "now"}
NAMES |= {"summary", "command"}
LONG_ERROR = f": GET https://search.example/{'x7' * 70} failed" + ", and the connection was reset by the peer" * 5

# States, versions and similar short values that are broken into several lines.
SQUEEZED = """return [...document.querySelectorAll('tbody th, td[data-column]')].filter((cell) => {
    const range = document.createRange();
    range.selectNodeContents(cell);
    const words = cell.innerText.trim();
    return /^.{1,12}$/.test(words) ? range.getBoundingClientRect().height > 30 : words.length > 30 && cell.offsetWidth < 120;
  }).map((cell) => cell.innerText)"""


def stretched(value, field=""):
    """A response in which every name and message is long."""
    if isinstance(value, dict):
        return {key: stretched(item, key) for key, item in value.items()}
    if isinstance(value, list):
        return [stretched(item, field) for item in value]
    if value and field in NAMES:
        return f"{value}_customer_recommendations_production_eu_central_blue"
    return value + LONG_ERROR if value and field in ERRORS else value


class LookTest(PageTest):
    """Over all screens."""

    def test_a_phone_scrolls_down_only(self):
        self.browser.size(390, 844)
        for name, screen in SCREENS.items():
            with self.subTest(name):
                self.go(screen)
                self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 390)

    def test_long_names_and_errors_do_not_break_the_layout(self):
        self.world.rewrite = stretched
        for name, screen in reversed(SCREENS.items()):
            self.go(screen)
            self.browser.wait("data", lambda: "Checking…" not in self.browser.text())
            for width in (390, 800, 1280):
                with self.subTest(name, width=width):
                    self.browser.size(width, 1100)
                    if directory := os.environ.get("DROVER_PICTURES"):
                        self.browser.picture(f"{directory}/long-{name.replace(' ', '-')}-{width}.png")
                    self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), width)
                    if width == 1280:
                        self.assertEqual([], self.browser.run(SQUEEZED))

    def test_buttons_on_a_phone_fit_a_thumb(self):
        self.browser.size(390, 844)
        self.go("rollout/7f3c9a1e")
        script = "return [...document.querySelectorAll('.actions button')].map((one) => one.getBoundingClientRect())"
        boxes = self.browser.run(script)
        self.assertEqual(3, len(boxes))
        for box in boxes:
            self.assertGreaterEqual(box["height"], 44)
            self.assertLessEqual(box["bottom"], 844, "they stay at the bottom edge")

    def test_text_can_be_read_in_light_and_dark(self):
        for scheme in ("light", "dark"):
            self.browser.media(prefers_color_scheme=scheme)
            for name, screen in SCREENS.items():
                with self.subTest(name, scheme=scheme):
                    self.go(screen)
                    contrast, text = self.browser.run(CONTRAST)
                    self.assertGreaterEqual(contrast, 5.8, text)

    def test_a_colour_never_stands_alone(self):
        for name, screen in SCREENS.items():
            with self.subTest(name):
                self.go(screen)
                self.assertEqual(0, self.browser.run(SIGNS_ALONE))

    def test_a_long_grid_shows_who_is_at_work(self):
        self.go("rollout/a0b1c2d3")
        self.browser.see("os-31 waiting for os-31 in the cluster")
        self.assertNotIn("os-30", self.browser.text(".members"))
        self.browser.click("✔ 30 nodes done")
        self.browser.see("os-30", ".members")

    def test_names_that_are_markup_are_text(self):
        self.go("clusters")
        self.browser.see("<img src=x onerror=alert(1)>")
        self.browser.click("<img src=x onerror=alert(1)>")
        self.browser.see("<script>alert(2)</script>")
        self.assertEqual(0, self.browser.run("return document.querySelectorAll('main img, main script').length"))
        self.assertEqual([], self.browser.complaints())

    def test_the_policy_refuses_markup(self):
        script = (
            """try { document.body.innerHTML = '<b>x</b>'; return 'taken'; } catch (error) { return error.name; }"""
        )
        self.assertEqual("TypeError", self.browser.run(script))

    def test_nothing_is_refused_by_the_policy(self):
        for name, screen in SCREENS.items():
            with self.subTest(name):
                self.go(screen)
                self.assertEqual([], self.browser.complaints())


if __name__ == "__main__":
    main()
