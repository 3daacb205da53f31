# SPDX-License-Identifier: Apache-2.0
"""links.py SITE ALERTS...: checks the links and anchors of a built site, and the pages that Prometheus alerts name.

Links to other hosts are not followed. A script, style sheet or image from another host is an error.
"""

import functools
import os
import re
import sys
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

# Operators set this label to the address of the site's docs/. Any other path in an alert starts at the top.
ALERT_LINK = re.compile(r"(balsa_manual }})?([\w./-]+\.md(?:#[\w-]+)?)")


class Page(HTMLParser):
    def __init__(self, file):
        super().__init__()
        self.anchors, self.links, self.redirect = set(), set(), None
        self.feed(Path(file).read_text())

    def handle_starttag(self, tag, attributes):
        values = dict(attributes)
        self.anchors.add(values.get("id"))
        self.links.update((tag, values[name]) for name in ("href", "src") if values.get(name))
        if values.get("http-equiv") == "refresh":
            self.redirect = values["content"].partition("url=")[2]


parse = functools.cache(Page)


def problem(site, origin, link):
    """Why a browser would not arrive, or None."""
    url = urlsplit(link)
    target = os.path.normpath(os.path.join(os.path.dirname(origin), unquote(url.path))) if url.path else origin
    if os.path.commonpath([site, target]) != site:
        return "leaves the site"
    if os.path.isdir(target):
        target = os.path.join(target, "index.html")
    if not os.path.isfile(target):
        return "no such page"
    if target.endswith(".html"):
        page = parse(target)
        if page.redirect:
            return problem(site, target, f"{page.redirect}#{url.fragment}")
        if url.fragment and unquote(url.fragment) not in page.anchors:
            return "no such anchor"
    return None


def check(site, alert_files):
    """Returns a line for each broken link, and how many links there are."""
    site = os.path.abspath(site)
    results = []
    for file in sorted(Path(site).rglob("*.html")):
        # A host serves 404.html at any depth, so mdBook gives it a base address.
        for tag, link in sorted(link for link in parse(str(file)).links if link[0] != "base"):
            url = urlsplit(link)
            if not url.scheme and not url.netloc:
                results.append((file.relative_to(site), link, problem(site, str(file), link)))
            elif tag != "a" and url.scheme != "data":
                results.append((file.relative_to(site), link, "needs the network"))
    for file in alert_files:
        links = ALERT_LINK.findall(Path(file).read_text())
        if not links:
            results.append((file, "", "names no page; update ALERT_LINK if the form of its links has changed"))
        for label, link in links:
            results.append((file, link, problem(site, os.path.join(site, "docs" if label else "", "index.html"), link)))
    return [f"{file}: {link}: {why}" for file, link, why in results if why], len(results)


if __name__ == "__main__":
    broken, count = check(sys.argv[1], sys.argv[2:])
    print(*broken, f"{count} links, {len(broken)} broken", sep="\n")
    sys.exit(1 if broken else 0)
