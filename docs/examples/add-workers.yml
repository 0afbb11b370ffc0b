- hosts: workers
  become: true
  gather_facts: false
  tasks:
    - name: Run the install command of Skep
      ansible.builtin.command:
        cmd: sh
        stdin: "{{ lookup('file', 'install.sh') }} && touch /var/lib/skep-agent/install-succeeded"
        creates: /var/lib/skep-agent/install-succeeded
      register: skep_install
      no_log: true
      ignore_errors: true

    - name: Show why it failed
      ansible.builtin.fail:
        msg: "{{ skep_install.stderr | default(skep_install.msg) }}"
      when: skep_install is failed
