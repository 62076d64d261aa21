// The file that wasm-bindgen writes.

export default function start(options: { module_or_path: Uint8Array }): Promise<unknown>;
export function answer(request: string): string;
