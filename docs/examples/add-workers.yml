- hosts: workers
  become: true
  gather_facts: false
  tasks:
    - name: Run the install command of Skep
      ansible.builtin.command:
        cmd: sh
        stdin: "{{ lookup('file', 'line.sh') }} && touch /var/lib/skep-agent/line-succeeded"
        creates: /var/lib/skep-agent/line-succeeded
      register: skep_line
      no_log: true
      ignore_errors: true

    - name: Show why it failed
      ansible.builtin.fail:
        msg: "{{ skep_line.stderr | default(skep_line.msg) }}"
      when: skep_line is failed
