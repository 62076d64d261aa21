# What is known about programs, in whichever image they are.

# Interpreters: their programs are not simulated, but for those whose command line has one of the words in `runs`.
- {names: [dotnet, java, node, npm, php, ruby], interprets: true}
- {names: [python, python3], interprets: true, runs: [http.server]}
- {names: [perl], interprets: true, runs: [bignum=bpi]}

# Programs whose purpose is to take memory. Without `memory` that is not simulated, so a run says so if they have a
# limit. Source: stress(1).
- {names: [stress], hog: true, memory: {workers: [--vm, -m], each: --vm-bytes, default: 256M}}
- {names: [stress-ng], hog: true}
