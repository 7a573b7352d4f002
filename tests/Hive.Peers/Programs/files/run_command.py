"""Runs a command in the pod shell-0, and prints its output, errors and exit code."""
from kubernetes import client, config
from kubernetes.stream import stream

config.load_kube_config()
command = ["sh", "-c", 'read line; printf "got $line"; printf warning >&2; exit 3']
session = stream(client.CoreV1Api().connect_get_namespaced_pod_exec, "shell-0", "default", command=command,
                 stdin=True, stdout=True, stderr=True, tty=False, _preload_content=False)
session.write_stdin("hello\n")
session.run_forever(timeout=120)
print(session.read_stdout(), session.read_stderr(), session.returncode, sep="|")
