// The file that wasm-bindgen writes.

export default function start(options: { module_or_path: Response }): Promise<unknown>;
export function answer(request: string): string;
