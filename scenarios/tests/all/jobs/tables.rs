//! Tables of jobs as people export them.

use std::fmt::Write;

use super::{ALONE, replay};
use crate::folder::Folder;

/// Each file has the same three jobs, of which two wait for the only node.
#[test]
fn exports_give_the_results_of_a_clean_file() {
    let keys = format!(r#"nodes: [#{{ cpu: "4" }}], {ALONE}"#);
    let expected = replay("tables-clean", &keys, "arrival,duration,cpu\n0,7200,4\n3600,600,3\n3600,60,2\n");
    for file in [
        "arrival,duration,cpu\n3600,600,3\n3600,60,2\n0,7200,4\n",
        "\u{feff}Arrival (March);;\r\n;;\r\nArrival;Duration;CPU\r\n3600;600;3\r\n;;\r\n0;7200;4\r\n3600;60;2\r\n",
        "[draft] jobs\narrival,duration,cpu\n1773361800,600,3\n1773358200,7200,4\n1773361800,60,2\n",
        "arrival,duration,cpu\n3/12/2026 11:30 PM,7200,4\n3/13/2026 12:30 AM,600,3\n3/13/2026 12:30 AM,60,2\n",
        "arrival,duration,cpu\n13/03/26 0:30,600,3\n13/03/26 0:30,60,2\n12/03/26 23:30,7200,4\n",
        "arrival,duration,cpu\n3/4/2026 9:00,7200,4\n3/4/2026 10:00,600,3\n3/4/2026 10:00,60,2\n",
        "arrival,end,cpu\n3600,4200,3\n3600,3660,2\n0,7200,4\n",
        "arrival (min),start,end (s),cpu\n0,0,7200,4\n60,120,7800,3\n60,130,7860,2\n",
        "arrival,duration,end,cpu\n0,7200,,4\n3600,600,,3\n3600,60,,2\n",
        // Only the ends show the order of day and month.
        "arrival,start,end,cpu\n3/11/2026 23:00,3/12/2026 23:00,3/13/2026 1:00,4\n\
         3/12/2026 0:00,3/12/2026 1:00,3/12/2026 1:10,3\n3/12/2026 0:00,3/12/2026 2:00,3/12/2026 2:01,2\n",
    ] {
        assert_eq!(replay("tables-exported", &keys, file), expected, "{file}");
    }
}

#[test]
fn what_a_file_leaves_open_is_asked_for_or_reported() {
    let folder = Folder::new("jobs-tables-open");
    let mut answers = String::new();
    for (file, keys) in [
        ("arrival,duration\n3/4/2026,1\n4/4/2026,1\n", ""),
        ("arrival,duration\n3/4/2026,1\n4/4/2026,1\n", "day_first: true"),
        ("arrival,duration\n3/4/2026,1\n4/4/2026,1\n", "day_first: false"),
        ("arrival,duration\n3/13/2026,1\n3/14/2026,1\n15/3/2026,1\n", ""),
        ("arrival,duration\n26/03/13,1\n26/03/14,1\n", ""),
        ("arrival,duration\n50,1\n101000000,1\n", ""),
        ("arrival,duration\n101000000,1\n50,1\n", ""),
        ("arrival,duration\n1773358200,1\n0,1\n", ""),
        ("arrival,duration\n0,1\n1773358200,1\n", ""),
        ("arrival,duration\n0,1\n20000000000,1\n", ""),
        ("arrival,duration\n0,1\n200000000000,1\n", ""),
        ("arrival (ticks),duration\n0,1\n200000000,1\n", ""),
        ("arrival (min),duration,cpu\n1,5,2000\n", ""),
        ("arrival (min),duration,cpu\n1,5,2000\n", r#"units: #{ duration: "min", cpu: "m" }"#),
        ("arrival,duration\n1773358200000,5\n1773358260000,5\n", ""),
        ("arrival,end\n10,20\n", ""),
        ("arrival,end (ticks)\n10,20\n", ""),
        ("arrival,start,end\n10,30,20\n", ""),
        ("arrival,start,end\n10,,\n", ""),
        ("arrival,start,end\n1304208000,0,1304208500\n", ""),
        ("arrival,start,end\n2026-03-02 08:00,2026-03-01 07:00,2026-03-02 09:00\n", ""),
        ("arrival,start,end\n2026-03-02 08:00,None,Unknown\n", ""),
        ("arrival,start (min),end (min)\n10,11,15\n", ""),
        ("arrival (min),start (s),end\n0,60,300\n", ""),
        ("arrival,end\n2026-03-02 09:00,600\n", ""),
        ("arrival,began,finished\n10,15,20\n", ""),
        ("arrival,began,finished\n10,15,20\n", r#"columns: #{ start: "began", end: "finished" }"#),
    ] {
        folder.write("jobs.csv", file);
        let outcome =
            folder.script(&format!(r#"cluster(#{{ {ALONE} }}); submit_jobs(#{{ file: "jobs.csv", {keys} }});"#));
        writeln!(answers, "{}", format!("{file:?} {keys}").trim_end()).unwrap();
        for line in outcome.stdout.lines().chain(outcome.stderr.lines()) {
            if ["] jobs.csv", "] wavetank:", "error:", "help:"].iter().any(|part| line.contains(part)) {
                writeln!(answers, "    {}", line.trim()).unwrap();
            }
        }
    }
    insta::assert_snapshot!(answers);
}
