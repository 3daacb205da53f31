# SPDX-License-Identifier: Apache-2.0
"""pages.py OUT [--javadoc]: writes mdBook's input from the files that git knows. Run it at the top of the checkout.

The Markdown changes only in its links. A linked source file or folder gets a page, so the site needs no repository.
"""

import html
import posixpath
import re
import subprocess
import sys
from pathlib import Path

INDEX = "docs/README.md"
IMAGES = (".svg", ".png")

# The first two alternatives skip code. The others are an inline link and a reference definition.
LINK = re.compile(
    r"^ *```(?s:.*?)^ *```|`[^`\n]*`|(?:(?<=\]\()|(?<=\]: ))(?!\w+:)(?P<path>[\w./][\w./-]*)(?=[)#\n])", re.M
)
INDEX_ITEM = re.compile(r"\s*(?:(\d+\. )|- )")
INDEX_LINK = re.compile(r"\[([^]]+)\]\(([^)#]+\.md)[)#]")

SOURCE_PAGE = """<!DOCTYPE html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>{name} - Balsa</title>
<link rel="icon" href="{top}favicon.svg"><link rel="stylesheet" href="{top}highlight.css">
<style>body {{ margin: 16px; font: 16px/1.5 sans-serif; overflow-wrap: anywhere; }} pre {{ font-size: 13px; white-space: pre-wrap; }}</style>
<p><a href="{top}index.html">Balsa</a> / {name}</p>
{body}
<script src="{top}highlight.js"></script>
<script>document.querySelectorAll("code").forEach(code => hljs.getLanguage(code.className) && hljs.highlightBlock(code));</script>
</html>
"""

REDIRECT = """<!DOCTYPE html>
<html lang="en"><meta charset="utf-8"><title>Balsa</title>
<script>location.replace("{target}" + location.hash);</script>
<meta http-equiv="refresh" content="0; url={target}">
</html>
"""


def visible(name):
    """Static hosts often hide a file or folder whose name begins with a dot."""
    return re.sub(r"(^|/)\.", r"\1dot-", name)


def chapter(page):
    return re.sub(r"(^|/)README\.md$", r"\1index.md", visible(page))


def resolve(page, link):
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def relative(target, origin):
    return posixpath.relpath(target, posixpath.dirname(origin) or ".")


class Site:
    def __init__(self, out):
        self.out = out
        listed = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], text=True)
        self.files = {name for name in listed.split("\0") if Path(name).is_file()}
        self.folders = {parent.as_posix() for name in self.files for parent in Path(name).parents}
        self.pages = sorted(name for name in self.files if name.endswith(".md"))

    def write(self, name, content):
        file = self.out / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
        return name

    def publish(self, name):
        """Returns where the site has this file or folder, and writes it unless it is Markdown."""
        readme = posixpath.normpath(name + "/README.md")
        if name in self.pages or readme in self.pages:
            return chapter(name if name in self.pages else readme)
        if name in self.folders:
            return self.publish_folder(name)
        if name not in self.files:
            return name  # The link check reports it.
        content = Path(name).read_bytes()
        if name.endswith(IMAGES) or b"\0" in content:
            return self.write(visible(name), content)
        # With this suffix, every host serves it as text.
        raw = posixpath.basename(self.write(f"source/{visible(name)}.txt", content))
        language = html.escape(Path(name).suffix[1:] or "sh")
        body = f'<p><a href="{raw}" download="{html.escape(Path(name).name)}">Download</a></p>\n'
        body += f'<pre><code class="{language}">{html.escape(content.decode(errors="replace"))}</code></pre>'
        return self.write_source_page(name, f"source/{visible(name)}.html", body)

    def publish_folder(self, folder):
        page = f"source/{visible(folder)}/index.html"
        items = []
        for name in sorted(name for name in self.files if name.startswith(folder + "/")):
            link = re.sub(r"\.md$", ".html", relative(self.publish(name), page))
            items.append(f'<li><a href="{html.escape(link)}">{html.escape(name[len(folder) + 1:])}</a></li>')
        return self.write_source_page(folder, page, "<ul>\n" + "\n".join(items) + "\n</ul>")

    def write_source_page(self, name, page, body):
        return self.write(page, SOURCE_PAGE.format(name=html.escape(name), top="../" * page.count("/"), body=body))

    def write_chapter(self, page):
        def rewrite(match):
            return relative(self.publish(resolve(page, match["path"])), page) if match["path"] else match[0]

        self.write(chapter(page), LINK.sub(rewrite, Path(page).read_text()))

    def write_redirects(self, built):
        """Alerts and messages name a page by its Markdown file. A static host serves a folder of that name."""
        for page in self.pages:
            target = "../" + posixpath.basename(chapter(page))[: -len("md")] + "html"
            self.write(f"{built}/{visible(page)}/index.html", REDIRECT.format(target=target))

    def write_summary(self, has_javadoc):
        """The sidebar follows the manual's index, so there is no second list to keep."""
        lines = ["[Balsa](index.md)", f"[The manual]({chapter(INDEX)})"]
        if has_javadoc:
            lines.append("[Javadoc](javadoc.md)")
            self.write("javadoc.md", "# Javadoc\n\n[Open the javadoc](api/index.html) of all published artifacts.\n")
        lines.append("")
        rest = [page for page in self.pages if page not in ("README.md", INDEX)]
        for line in Path(INDEX).read_text().splitlines():
            if line.startswith("## "):
                lines.append(f"- [{line[3:]}]()")
            elif item := INDEX_ITEM.match(line):
                for title, link in INDEX_LINK.findall(line):
                    if (page := resolve(INDEX, link)) in rest:
                        rest.remove(page)
                        lines.append(f"  - [{item[1] or ''}{title}]({chapter(page)})")
        lines.append("- [Beside the code]()")
        for page in sorted(rest, key=lambda page: (posixpath.dirname(page), not page.endswith("README.md"))):
            title = re.search(r"^# (.*)", Path(page).read_text(), re.M)
            lines.append(f"  - [{title[1] if title else page}]({chapter(page)})")
        self.write("SUMMARY.md", "\n".join(lines) + "\n")


if __name__ == "__main__":
    site = Site(Path(sys.argv[1]))
    for each in site.pages:
        site.write_chapter(each)
    site.write_summary("--javadoc" in sys.argv)
    # Outside mdBook's input, where the Markdown files have the same names.
    site.write_redirects("../redirects")
