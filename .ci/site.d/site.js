// SPDX-License-Identifier: Apache-2.0
(() => {
  // A click on the name of a section in the sidebar opens it, as one on its arrow does.
  document.addEventListener("click", event => {
    if (event.target.matches(".chapter-link-wrapper > span")) event.target.closest("li").classList.toggle("expanded");
  });

  // site.css does not wrap these.
  for (const code of document.querySelectorAll("code.language-text")) {
    code.classList.toggle("drawing", /[|│─]|--[->+]/.test(code.textContent));
  }

  // Only a page with a diagram loads Mermaid, from this site.
  const diagrams = [...document.querySelectorAll("code.language-mermaid")].map(code => ({
    source: code.textContent,
    element: code.parentElement,
  }));
  if (diagrams.length === 0) return;

  let count = 0;
  async function draw() {
    const isDark = /\b(coal|navy|ayu)\b/.test(document.documentElement.className);
    mermaid.initialize({ startOnLoad: false, theme: isDark ? "dark" : "default" });
    for (const diagram of diagrams) {
      const drawn = document.createElement("div");
      drawn.className = "mermaid";
      drawn.innerHTML = (await mermaid.render("diagram-" + count++, diagram.source)).svg;
      // On a phone it scrolls, because its text would become too small.
      drawn.firstChild.style.minWidth = 0.7 * drawn.firstChild.viewBox.baseVal.width + "px";
      diagram.element.replaceWith(drawn);
      diagram.element = drawn;
    }
  }

  const script = document.createElement("script");
  script.src = path_to_root + "mermaid.js";
  script.onload = async () => {
    await draw();
    // The diagrams have moved the headings below them.
    document.getElementById(decodeURIComponent(location.hash.slice(1)))?.scrollIntoView();
    document.querySelectorAll("button.theme").forEach(button => button.addEventListener("click", () => setTimeout(draw)));
  };
  document.head.append(script);
})();
