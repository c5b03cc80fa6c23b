# The deliberate differences from earlier releases. docs/upgrades.md must list each under "Changes in behaviour".
#
# `step` is a part of one command in each of the `recordings`. A replay must find exactly the `differences` there.
# `instead` replaces a command that would no longer end.

- reason: A time in seconds was dated 1970, so retention deleted the record. --raw reads it as milliseconds.
  recordings: [50d14e5/case-inputs, f734dc8/case-inputs]
  step: moldau produce seconds
  differences: ['output.0 was "1700000000" and is "1700000000000"']

- reason: -K '\t' did not split at a tab. --raw takes it literally.
  recordings: [50d14e5/case-inputs]
  step: try escapes
  differences: ['output.0 was "a\tb  c" and is "a  b\\tc"']

- reason: The space after a delimiter became a part of the name and of the value. --raw keeps it.
  recordings: [f734dc8/case-inputs]
  step: try padded
  differences: ['output.0 was "  {\"id\":\"1\",\" name\":\" Ann\"}" and is "  {\"id\":\"1\",\"name\":\"Ann\"}"']

- reason: A trailing delimiter became a field, and an empty row became a record. --raw keeps both.
  recordings: [f734dc8/case-inputs]
  step: try trailing
  differences:
    - >-
      output was ["  {\"id\":\"1\",\"name\":\"Ann\",\"\":\"\"}", "  {\"id\":\"\",\"name\":\"\",\"\":\"\"}"]
      and is ["  {\"id\":\"1\",\"name\":\"Ann\"}"]

- reason: A row was lost if its values were the delimiters of other files.
  recordings: [7cd35a5/case-inputs]
  step: try delimiters
  differences: ['output was [] and is ["  {\"a\":\";\",\"b\":\";\"}"]']

- reason: The command said that a user may produce to a topic that is missing, although the user may not create it.
  recordings: [f734dc8/case-secured]
  step: acl explain alice --produce --topic orders-new
  differences: [exit.acl.0 was 0 and is 1]

- reason: A rule that no topic can match was accepted, and protected nothing.
  recordings: [f734dc8/case-secured]
  step: "'*-pii'"
  differences: [exit.acl.0 was 0 and is 2]

- reason: The node refused two settings with which 50d14e5 had started. It now warns of them.
  recordings: [f734dc8/cli-settings]
  step: for each in log.retention.hours=0 moldau.cluster.id=prod
  instead: >-
    for each in remote.log.storage.system.enable=true advertised.listeners=PLAINTEXT://0.0.0.0:1;
    do moldau dev --port 0 --http-port 0 --set $each; done
  differences: ['exit.dev was [3, 3, 3, 3] and is [3, 3]']
