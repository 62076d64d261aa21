//! A reader of a live site who has only a keyboard.

use serde_json::json;
use wavetank_tests::browser::Browser;

/// Keeps all lines that the worker sends, since the terminal shows only the last ones.
const LISTENER: &str = "window.lines = []; window.Worker = class extends Worker {
  constructor(...all) { super(...all); this.addEventListener('message', ({ data }) => lines.push(...JSON.parse(data).lines ?? [])); }
};";
const CONTROL: u8 = 2;
const SHIFT: u8 = 8;
/// More than a page has controls.
const MAX_TABS: usize = 300;

pub struct Reader {
    pub browser: Browser,
}

impl Reader {
    pub fn new(mut browser: Browser) -> Reader {
        browser.send("Page.addScriptToEvaluateOnNewDocument", json!({"source": LISTENER}));
        browser.send("Emulation.setFocusEmulationEnabled", json!({"enabled": true}));
        Reader { browser }
    }

    pub fn open(&mut self, address: &str) {
        self.browser.open("about:blank");
        self.browser.open(address);
        self.browser.wait_for("document.getElementById('live-open')");
    }

    pub fn count(&mut self, selector: &str) -> usize {
        self.browser.eval(&format!("document.querySelectorAll({selector:?}).length")).as_u64().expect("a number")
            as usize
    }

    /// Goes to the n-th element of a selector with Tab or Shift-Tab.
    pub fn go_to(&mut self, selector: &str, number: usize) {
        let order = format!(
            "document.activeElement.compareDocumentPosition(document.querySelectorAll({selector:?})[{number}])"
        );
        for _ in 0..MAX_TABS {
            const PRECEDES: u64 = 2;
            match self.browser.eval(&order).as_u64().expect("a number") {
                0 => return,
                place => self.key("Tab", if place & PRECEDES == 0 { 0 } else { SHIFT }),
            }
        }
        panic!("Tab does not lead to number {number} of {selector}");
    }

    /// Presses a button, and returns the lines that come of it.
    pub fn activate(&mut self, selector: &str, number: usize) -> Vec<(String, String)> {
        self.go_to(selector, number);
        self.key("Enter", 0);
        self.answer()
    }

    /// Types a line into the terminal.
    pub fn enter(&mut self, line: &str) -> Vec<(String, String)> {
        self.go_to("#live-input", 0);
        self.write(line);
        self.key("Enter", 0);
        self.answer()
    }

    pub fn write(&mut self, text: &str) {
        self.browser.send("Input.insertText", json!({"text": text}));
    }

    /// Ctrl-Enter
    pub fn submit(&mut self) -> Vec<(String, String)> {
        self.key("Enter", CONTROL);
        self.answer()
    }

    pub fn select_all(&mut self) {
        self.key("a", CONTROL);
    }

    pub fn key(&mut self, key: &str, modifiers: u8) {
        let (_, code) =
            [("Tab", 9), ("Enter", 13), ("Escape", 27), ("a", 65)].into_iter().find(|it| it.0 == key).expect(key);
        let text = if key == "Enter" && modifiers == 0 { "\r" } else { "" };
        for kind in ["keyDown", "keyUp"] {
            let event =
                json!({"type": kind, "key": key, "windowsVirtualKeyCode": code, "modifiers": modifiers, "text": text});
            self.browser.send("Input.dispatchKeyEvent", event);
        }
    }

    /// Waits until the panel has done its work, or asks for the editor. Returns the new lines with their styles.
    pub fn answer(&mut self) -> Vec<(String, String)> {
        self.browser.wait_for("document.querySelector('#live-panel[aria-busy=false], #live-editor[open]')");
        serde_json::from_value(self.browser.eval("lines.splice(0)")).expect("lines")
    }

    /// Waits until the terminal has a text on its screen.
    pub fn sees(&mut self, text: &str) {
        self.browser.wait_for(&format!(
            "document.querySelector('.xterm-rows').textContent.replaceAll('\\u00a0', ' ').includes({text:?})"
        ));
    }
}
