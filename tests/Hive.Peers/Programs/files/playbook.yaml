- hosts: localhost
  gather_facts: false
  tasks:
    - kubernetes.core.k8s: {src: shell.yaml, namespace: default, wait: true, wait_sleep: 1}
    - kubernetes.core.k8s: {src: shell.yaml, namespace: default}
      register: again
      failed_when: again.changed
    - kubernetes.core.k8s_scale: {api_version: apps/v1, kind: StatefulSet, name: shell, namespace: default, replicas: 2, wait_timeout: 120}
    - kubernetes.core.k8s_cp: {namespace: default, pod: shell-1, content: copied, remote_path: "{{ playbook_dir }}/copy"}
    - kubernetes.core.k8s_exec: {namespace: default, pod: shell-1, command: "cat {{ playbook_dir }}/copy"}
      register: read
      # k8s_cp does not wait for the end of its command.
      until: read.stdout == "copied"
    - kubernetes.core.k8s_log: {namespace: default, name: shell-0}
    - kubernetes.core.k8s_drain: {name: drone-1}
