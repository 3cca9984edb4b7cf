DOCUMENTATION = r"""
module: etcdctl
short_description: Runs a command of etcdctl that has --dry-run and JSON output
description: The command decides what has to change. The fields of its JSON output are the result.
options:
  argv:
    description: The command and its arguments.
    type: list
    elements: str
    required: true
  input:
    description: Standard input, encoded in base64. It is never logged.
    type: str
  variables:
    description: Environment variables as JSON, encoded in base64. They are never logged.
    type: str
"""

import base64
import json
import os

from ansible.module_utils.basic import AnsibleModule


def main():
    module = AnsibleModule(
        argument_spec={
            "argv": {"type": "list", "elements": "str", "required": True},
            "input": {"type": "str", "no_log": True},
            "variables": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    # Doctor examines this host, changes nothing, and prints a list, also if its exit code reports a problem.
    is_doctor = module.params["argv"][0] == "doctor"
    mode = [] if is_doctor else ["--dry-run" if module.check_mode else "--yes"]
    # Upstream's etcdctl may come first in PATH.
    is_packaged = os.path.exists("/usr/lib/etcd/node")
    program = "/usr/bin/etcdctl" if is_packaged else module.get_bin_path("etcdctl", required=True)
    command = [program, *module.params["argv"], "--write-out=json", *mode]
    data = base64.b64decode(module.params["input"] or "")
    variables = json.loads(base64.b64decode(module.params["variables"] or "") or "{}")
    if is_doctor:
        variables.pop("ETCDCTL_ENDPOINTS", None)
    code, stdout, stderr = module.run_command(
        command, data=data, binary_data=True, expand_user_and_vars=False, environ_update=variables
    )
    # Doctor prints a list of findings even if it exits with 1.
    if is_doctor and stdout.startswith("["):
        module.exit_json(changed=False, findings=json.loads(stdout))
    if code != 0:
        module.fail_json(msg=stderr.strip(), rc=code)
    result = json.loads(stdout)
    # Of a task's result, Ansible prints only the warnings by default.
    if result.get("removed") and not module.check_mode:
        module.warn("Removed from the cluster: " + ", ".join(result["removed"]))
    module.exit_json(diff={"prepared": stderr if result["changed"] else ""}, **result)


if __name__ == "__main__":
    main()
