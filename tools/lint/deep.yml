# Rules that analyze all dependencies or repeat type checking. They rarely find anything, and would
# make "make lint" take a third longer.
version: "2"

run:
  build-tags: [invariants, examples]
  timeout: 10m
  relative-path-mode: gomod

linters:
  default: none
  enable: [revive, staticcheck]
  settings:
    staticcheck:
      checks: [SA4017, SA4018, SA4023, SA5012, S1011]
    revive:
      rules:
        - name: errorf
        - name: time-naming
        - name: unexported-return
        - name: var-declaration
  exclusions:
    rules:
      # In the name of a limit, Min means minimum, not minutes.
      - linters: [revive]
        text: unit-specific suffix "Min"
