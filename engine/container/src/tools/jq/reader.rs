//! Reads JSON values one after the other, byte by byte as they arrive, with jq's messages for errors.
//!
//! Models: jq 1.7 src/jv_parse.c.

use std::collections::VecDeque;
use std::sync::Arc;

use super::number::Number;
use super::value::{MAX_DEPTH, Map, Value};

#[derive(Clone, Debug, Default)]
pub(super) struct Reader {
    /// Values that are complete, with the line in which they end, from 0.
    pub ready: VecDeque<(Value, u32)>,
    /// Number of line breaks so far, and bytes since the last one.
    pub line: u32,
    column: u32,
    open: Vec<Open>,
    /// A value after which a separator has to follow.
    next: Option<Value>,
    /// Bytes of a number, `true` and the like.
    word: Vec<u8>,
    /// Bytes of a string that is not complete, and whether the last one is a backslash that is not escaped.
    text: Option<(Vec<u8>, bool)>,
}

#[derive(Clone, Debug)]
enum Open {
    Array(Vec<Value>),
    Object(Map),
    /// A key whose value follows.
    Key(Arc<str>),
}

type Message = &'static str;

/// All values of a text.
pub(super) fn read_all(text: &str) -> Result<Vec<Value>, String> {
    let mut reader = Reader::default();
    reader.feed(text.as_bytes())?;
    reader.finish()?;
    Ok(reader.ready.into_iter().map(|(value, _)| value).collect())
}

impl Reader {
    /// Takes the next bytes. After an error nothing more can be read.
    pub fn feed(&mut self, bytes: &[u8]) -> Result<(), String> {
        for byte in bytes {
            let line = self.line;
            self.column += 1;
            if *byte == b'\n' {
                (self.line, self.column) = (self.line + 1, 0);
            }
            self.byte(*byte, line).map_err(|message| self.located(message, ""))?;
        }
        Ok(())
    }

    /// The input has ended.
    pub fn finish(&mut self) -> Result<(), String> {
        if self.text.is_some() {
            return Err(self.located("Unfinished string", " at EOF"));
        }
        self.end_word().map_err(|message| self.located(message, " at EOF"))?;
        if !self.open.is_empty() {
            return Err(self.located("Unfinished JSON term", " at EOF"));
        }
        self.complete(self.line);
        Ok(())
    }

    fn located(&self, message: &str, place: &str) -> String {
        format!("{message}{place} at line {}, column {}", self.line + 1, self.column)
    }

    fn byte(&mut self, byte: u8, line: u32) -> Result<(), Message> {
        if let Some((text, escaped)) = &mut self.text {
            if *escaped || byte != b'"' {
                *escaped = byte == b'\\' && !*escaped;
                text.push(byte);
                return Ok(());
            }
            let text = std::mem::take(text);
            self.text = None;
            self.value(Value::from(unescaped(&text)?))?;
            self.complete(line);
            return Ok(());
        }
        match byte {
            b' ' | b'\t' | b'\r' | b'\n' | b'"' | b'[' | b'{' | b':' | b',' | b']' | b'}' => {
                self.end_word()?;
                self.complete(line);
                if byte == b'"' {
                    self.text = Some((Vec::new(), false));
                } else if !byte.is_ascii_whitespace() {
                    self.sign(byte)?;
                    self.complete(line);
                }
            }
            // Separates records in a format that jq writes with --seq.
            0x1e if self.word.is_empty() => {}
            _ => self.word.push(byte),
        }
        Ok(())
    }

    /// Notes a value that is in no other.
    fn complete(&mut self, line: u32) {
        if self.open.is_empty()
            && let Some(value) = self.next.take()
        {
            self.ready.push_back((value, line));
        }
    }

    fn value(&mut self, value: Value) -> Result<(), Message> {
        match self.next.replace(value) {
            Some(_) => Err("Expected separator between values"),
            None => Ok(()),
        }
    }

    fn end_word(&mut self) -> Result<(), Message> {
        if self.word.is_empty() {
            return Ok(());
        }
        let word = std::mem::take(&mut self.word);
        let value = match &word[..] {
            b"true" => Value::Bool(true),
            b"false" => Value::Bool(false),
            b"null" => Value::Null,
            [b't' | b'f', ..] => return Err("Invalid literal"),
            word => {
                let number = std::str::from_utf8(word).ok().and_then(Number::parse);
                Value::Number(number.ok_or("Invalid numeric literal")?)
            }
        };
        self.value(value)
    }

    fn sign(&mut self, sign: u8) -> Result<(), Message> {
        match sign {
            b'[' | b'{' => {
                if self.next.is_some() {
                    return Err("Expected separator between values");
                }
                if self.open.len() >= usize::from(MAX_DEPTH) {
                    return Err("Exceeds depth limit for parsing");
                }
                self.open.push(if sign == b'[' { Open::Array(Vec::new()) } else { Open::Object(Map::default()) });
            }
            b':' => {
                let key = self.next.take().ok_or("Expected string key before ':'")?;
                let Some(Open::Object(_)) = self.open.last() else { return Err("':' not as part of an object") };
                let Value::Text(key) = key else { return Err("Object keys must be strings") };
                self.open.push(Open::Key(key));
            }
            b',' => {
                let value = self.next.take().ok_or("Expected value before ','")?;
                self.put(value)?;
            }
            b']' => {
                let value = self.next.take();
                let Some(Open::Array(mut items)) = self.open.pop() else { return Err("Unmatched ']'") };
                match value {
                    Some(value) => items.push(value),
                    None if !items.is_empty() => return Err("Expected another array element"),
                    None => {}
                }
                self.next = Some(Value::array(items));
            }
            _ => {
                match self.next.take() {
                    Some(value) if matches!(self.open.last(), Some(Open::Key(_))) => self.put(value)?,
                    Some(_) if self.open.is_empty() => return Err("Unmatched '}'"),
                    Some(_) => return Err("Objects must consist of key:value pairs"),
                    None => {
                        if let Some(Open::Object(entries)) = self.open.last()
                            && !entries.is_empty()
                        {
                            return Err("Expected another key-value pair");
                        }
                    }
                }
                let Some(Open::Object(entries)) = self.open.pop() else { return Err("Unmatched '}'") };
                self.next = Some(Value::object(entries));
            }
        }
        Ok(())
    }

    /// Adds a value to what is open.
    fn put(&mut self, value: Value) -> Result<(), Message> {
        match self.open.pop() {
            Some(Open::Array(mut items)) => {
                items.push(value);
                self.open.push(Open::Array(items));
            }
            Some(Open::Key(key)) => {
                if let Some(Open::Object(entries)) = self.open.last_mut() {
                    entries.insert(key, value);
                }
            }
            Some(Open::Object(_)) => return Err("Objects must consist of key:value pairs"),
            None => return Err("',' not as part of an object or array"),
        }
        Ok(())
    }
}

/// The text of a string with its escapes.
fn unescaped(bytes: &[u8]) -> Result<String, Message> {
    let text = String::from_utf8_lossy(bytes);
    let mut out = String::with_capacity(text.len());
    let mut rest = text.chars();
    while let Some(c) = rest.next() {
        let special = match c {
            '\\' => rest.next().ok_or("Expected escape character at end of string")?,
            '\0'..='\x1f' => {
                return Err("Invalid string: control characters from U+0000 through U+001F must be escaped");
            }
            c => {
                out.push(c);
                continue;
            }
        };
        out.push(match special {
            '\\' | '"' | '/' => special,
            'b' => '\x08',
            'f' => '\x0c',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'u' => {
                let code = hex(&mut rest)?;
                match code {
                    0xd800..0xdc00 => {
                        let low =
                            if (rest.next(), rest.next()) == (Some('\\'), Some('u')) { hex(&mut rest)? } else { 0 };
                        if !(0xdc00..0xe000).contains(&low) {
                            return Err("Invalid \\uXXXX\\uXXXX surrogate pair escape");
                        }
                        let code = 0x10000 + ((code - 0xd800) << 10 | (low - 0xdc00));
                        char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER)
                    }
                    code => char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER),
                }
            }
            _ => return Err("Invalid escape"),
        });
    }
    Ok(out)
}

fn hex(rest: &mut std::str::Chars<'_>) -> Result<u32, Message> {
    let mut code = 0;
    for _ in 0..4 {
        let digit = rest.next().and_then(|c| c.to_digit(16)).ok_or("Invalid \\uXXXX escape")?;
        code = code << 4 | digit;
    }
    Ok(code)
}
