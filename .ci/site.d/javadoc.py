# SPDX-License-Identifier: Apache-2.0
"""javadoc.py OUT: one javadoc of the supported types of all published artifacts. Run it at the top of the checkout, after Maven."""

import os
import re
import subprocess
import sys
from pathlib import Path


def artifact_of(source):
    """The nearest published module around a source file."""
    for folder in source.parents:
        pom = folder / "pom.xml"
        if pom.exists() and "<release.skip>false<" in pom.read_text():
            return re.search(r"</parent>.*?<artifactId>(.*?)<", pom.read_text(), re.S)[1]
    return None


def main(out):
    modules = [Path(name) for name in re.findall(r"<module>(.*)</module>", Path("pom.xml").read_text())]
    modules = [module for module in modules if artifact_of(module / "src")]
    # The contract suites are published in raft-core's test jar.
    test_roots = [Path("raft-core/src/test/java")]
    roots = [module / "src/main/java" for module in modules] + test_roots
    types = re.findall(r"^(?:recommended|advanced) (\S+)", Path("docs/5-reference/api-types.txt").read_text(), re.M)

    sources, artifacts = set(), {}
    for name in types:
        package = name.rpartition(".")[0]
        found = [file for root in roots if (file := root / (name.replace(".", "/") + ".java")).exists()]
        if not found:
            sys.exit(f"api-types.txt lists {name}, but no published module has its source")
        sources.add(found[0])
        sources.update(found[0].parent.glob("package-info.java"))
        artifacts.setdefault(package, artifact_of(found[0]))

    class_path = [str(module / "target/classes") for module in modules]
    for module in modules:
        for file in module.glob("target/site-class-path.txt"):
            class_path += file.read_text().split(os.pathsep)

    # Alone, raft-core cannot link to the other artifacts' types.
    by_simple_name = {name.rpartition(".")[2]: name for name in types}
    overview = out.parent.parent / "overview.html"
    overview.write_text(
        re.sub(
            r"\{@code (\w+)}",
            lambda code: "{@link %s}" % by_simple_name[code[1]] if code[1] in by_simple_name else code[0],
            Path("raft-core/src/main/javadoc/overview.html").read_text(),
        )
    )

    command = ["javadoc", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-quiet", "-notimestamp", "-encoding", "UTF-8"]
    # The build of each artifact runs doclint.
    command += ["-Xdoclint:none", "-windowtitle", "Balsa", "-overview", str(overview), "-d", str(out)]
    command += ["-bottom", '<a href="{@docRoot}/../docs/index.html">The manual</a>']
    command += ["-classpath", os.pathsep.join(dict.fromkeys(filter(None, class_path)))]
    command += ["-sourcepath", os.pathsep.join(map(str, test_roots))]
    for artifact in sorted(set(artifacts.values())):
        command += ["-group", artifact, ":".join(package for package in artifacts if artifacts[package] == artifact)]
    command += ["--add-stylesheet", str(Path(__file__).with_name("javadoc.css"))]
    if subprocess.call(command + sorted(map(str, sources))) != 0:
        sys.exit("javadoc has failed")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
