name: wavetank
description: Check Kubernetes manifests for weak points, or run snapshot tests, on a simulated cluster
inputs:
  command:
    description: check or test
    required: true
  args:
    description: The arguments of the command. Quotes keep words together; variables and patterns are not expanded
    default: ""
  fetch:
    description: Whether check first downloads the charts and remote bases that the manifests name
    default: "true"
  fetch-args:
    description: More arguments for `wavetank fetch`, such as paths or --allow-host. It gets the --base of args
    default: ""
  wheel:
    description: The path or URL of a wheel of wavetank. Without it, wavetank must be on the PATH
    default: ""
  out:
    description: The folder for reports. The default is out/check or out/test
    default: ""
outputs:
  exit-code:
    description: The exit code of wavetank
    value: ${{ steps.run.outputs.exit-code }}
  markdown:
    description: The report of check for a comment, if it was written
    value: ${{ steps.run.outputs.markdown }}
  sarif:
    description: The report of check for code scanning, if it was written
    value: ${{ steps.run.outputs.sarif }}
  junit:
    description: The report of test, if it was written
    value: ${{ steps.run.outputs.junit }}
runs:
  using: composite
  steps:
    - id: run
      shell: bash
      env:
        INPUT_COMMAND: ${{ inputs.command }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_FETCH: ${{ inputs.fetch }}
        INPUT_FETCH_ARGS: ${{ inputs.fetch-args }}
        INPUT_WHEEL: ${{ inputs.wheel }}
        INPUT_OUT: ${{ inputs.out }}
      run: bash "$GITHUB_ACTION_PATH/run.sh"
