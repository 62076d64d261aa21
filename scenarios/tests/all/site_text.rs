//! What a site and a run viewer make of the author's text: diagrams, solutions, sentences.

use crate::folder::Folder;

#[test]
fn only_pages_with_a_diagram_load_mermaid() {
    let folder = Folder::new("site-diagrams");
    folder.write("fence.md", "# A\n\n```mermaid\ngraph LR\n  a --> b[\"</code>\"]\n```\n");
    folder.write("hugo.md", "# B\n\n{{< mermaid >}}\ngraph LR\n  a --> b\n{{< /mermaid >}}\n");
    folder.write("none.md", "# C\n\nWrite `<div class=\"mermaid\">`.\n");
    let run = folder.run("book fence.md hugo.md none.md --out site").ends(0);

    let loads = ["fence", "hugo", "none"].map(|name| folder.read(&format!("site/{name}.html")).contains("mermaid.min"));
    assert!(folder.read("site/fence.html").contains("&lt;/code&gt;"));
    if !book::diagrams::has_mermaid() {
        run.prints_error("shows its Mermaid diagrams as text");
        return assert_eq!(loads, [false; 3]);
    }

    assert_eq!(loads, [true, true, false]);
    assert!(folder.read("site/mermaid.min.js").contains("sequenceDiagram"));
    assert!(folder.read("site/LICENSE-mermaid").contains("MIT"));
}

#[test]
fn solutions_are_folded_once_in_each_of_their_forms() {
    let page = "# Lab\n\nOPEN\n\n## ✅ Solution 1\n\n```sh\necho HIDDEN\n```\n\n### Why\n\nHIDDEN\n\n\
        ## Solution: a LimitRange\n\nOPEN\n\n??? tip \"Answer\"\n    HIDDEN\n\n    ```sh\n    echo HIDDEN\n    ```\nOPEN\n\n\
        {{% details title=\"Solution\" %}}\nHIDDEN\n{{% /details %}}\nOPEN\n\n::: details\nHIDDEN\n:::\n\nOPEN\n\n\
        ## Solution\n\n<details><summary>Look</summary>\n\nHIDDEN\n\n</details>\n\n## Answers (try first)\n\nHIDDEN\n";
    let folder = Folder::new("site-solutions");
    folder.write("lab.md", page);
    folder.run("book lab.md --out site").ends(0);

    let html = folder.read("site/lab.html");
    let depth = |at: usize| html[..at].matches("<details").count() - html[..at].matches("</details>").count();
    for (word, expected) in [("OPEN", 0), ("HIDDEN", 1), ("</main>", 0)] {
        assert!(html.matches(word).count() >= page.matches(word).count(), "{html}");
        assert!(html.match_indices(word).all(|(at, _)| depth(at) == expected), "{word} in {html}");
    }
}

#[test]
fn the_run_viewer_has_the_text_of_a_page_between_its_commands() {
    let folder = Folder::new("viewer-text");
    let page = "---\nowner: UNSEEN\n---\n# Rooms\n\nEvery **tenant** gets `<key>`.\n\n<!-- UNSEEN -->\n\n\
        ```sh\nkubectl create namespace one\n```\n\n- It is empty.\n\n## Later\n\nThe end.\n";
    folder.write("page.md", page);
    folder.run("run page.md --format html --out out").ends(0);

    let html = folder.read("out/run.html");
    let parts = ["<h3>Rooms", "Every tenant gets &lt;key&gt;.", "namespace/one created", "It is empty.", "<h3>Later"];
    let rest = parts.iter().fold(html.as_str(), |rest, part| rest.split_once(part).expect(part).1);
    assert!(rest.contains("The end.") && !html.contains("UNSEEN"));
    assert_eq!(html.matches("<h3>Later").count(), 1);
}
