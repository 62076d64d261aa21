# What is known about programs, in whichever image they are.

# Interpreters: their programs are not simulated, but for those whose command line has one of the words in `runs`.
- {names: [dotnet, java, node, npm, php, ruby], interprets: true}
- {names: [python, python3], interprets: true, runs: [http.server]}
- {names: [perl], interprets: true, runs: [bignum=bpi]}

# The programs that an image has only if it has their language: see `languages` of an image. A version may follow a name,
# as in `python3.12`.
- {language: bash, commands: [bash]}
- {language: dotnet, commands: [dotnet]}
- {language: go, commands: [go]}
- {language: java, commands: [java, javac]}
- {language: node, commands: [node, nodejs, npm, npx, yarn]}
- {language: perl, commands: [perl]}
- {language: php, commands: [php]}
- {language: python, commands: [python, pip]}
- {language: ruby, commands: [ruby, gem, bundle]}

# Programs whose purpose is to take CPU, memory and disk. Without `memory` that is not simulated, so a run says so if
# they have a limit. Sources: stress(1), stress-ng(1); `-cpus` is of vish/stress.
- names: [stress]
  hog: true
  memory: {workers: [--vm, -m], each: --vm-bytes, default: 256M, sleeps: --vm-hang}
  disk: {workers: [--hdd, -d], each: --hdd-bytes, default: 1G}
  cpu: [--cpu, -c, -cpus, --cpus]
  timeout: [--timeout, -t]
- {names: [stress-ng], hog: true, cpu: [--cpu, -c], load: [--cpu-load, -l], timeout: [--timeout, -t], zero_is_all: true}
