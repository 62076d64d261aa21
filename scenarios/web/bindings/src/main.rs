//! `wavetank-bindings MODULE.wasm FOLDER`: what the program `wasm-bindgen` does, in the version of `Cargo.lock` and
//! without its test runner, which takes minutes to compile.

use std::error::Error;

use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let [module, folder] = &arguments[..] else { return Err("usage: wavetank-bindings MODULE.wasm FOLDER".into()) };
    let mut bindgen = Bindgen::new();
    bindgen.input_path(module).out_name("wavetank").web(true)?.typescript(false);
    Ok(bindgen.generate(folder)?)
}
