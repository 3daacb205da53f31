# SPDX-License-Identifier: Apache-2.0
"""Shows that the link check fails on each kind of broken link. .ci/site runs it before the check."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from pages import REDIRECT

GOOD_PAGE = '<a href="docs/page.html#here"></a> <a href="https://example.com/"></a>'
GOOD_ALERT = 'runbook_url: "{{ $externalLabels.balsa_manual }}page.md#here"'


def run(page=GOOD_PAGE, alert=GOOD_ALERT):
    with tempfile.TemporaryDirectory() as folder:
        site, alerts = Path(folder, "site"), Path(folder, "alerts.yml")
        redirect = site / "docs" / "page.md"
        redirect.mkdir(parents=True)
        (redirect / "index.html").write_text(REDIRECT.format(target="../page.html"))
        (site / "docs/page.html").write_text('<h1 id="here">Here</h1>')
        (site / "index.html").write_text(page)
        alerts.write_text(alert)
        return subprocess.run([sys.executable, Path(__file__).with_name("links.py"), site, alerts], capture_output=True, text=True)


class LinksTest(unittest.TestCase):
    def assert_fails(self, message, **files):
        result = run(**files)
        self.assertEqual(result.returncode, 1)
        self.assertIn(message, result.stdout)

    def test_good_links_pass(self):
        result = run()
        self.assertEqual((result.returncode, result.stdout), (0, "2 links, 0 broken\n"))

    def test_broken_links_of_a_page(self):
        self.assert_fails("index.html: gone.html: no such page", page='<a href="gone.html">')
        self.assert_fails("#gone: no such anchor", page='<a href="docs/page.html#gone">')
        self.assert_fails("leaves the site", page='<a href="../alerts.yml">')
        self.assert_fails("needs the network", page='<img src="https://example.com/a.png">')

    def test_broken_links_of_an_alert(self):
        self.assert_fails("page.md#gone: no such anchor", alert=GOOD_ALERT.replace("here", "gone"))
        self.assert_fails("gone.md#here: no such page", alert=GOOD_ALERT.replace("page", "gone"))
        self.assert_fails("names no page", alert="groups: []")


if __name__ == "__main__":
    unittest.main()
