# Patches and reboots the group `swarm`, whose inventory names must be those of the nodes: ansible-playbook patch.yml
# It needs SKEP_URL and SKEP_KEY, and SSL_CERT_FILE for a self-signed server.
- hosts: swarm
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  vars:
    # With fewer than three managers, set this to [MANAGER_OUTAGE].
    skep_override: []
    report: 'mutation ($input: ProceedMaintenanceInput!) { proceedMaintenance(input: $input) { state } }'
  module_defaults:
    ansible.builtin.uri:
      url: "{{ lookup('env', 'SKEP_URL') }}"
      ca_path: "{{ lookup('env', 'SSL_CERT_FILE') or omit }}"
      method: POST
      body_format: json
      timeout: 60
      headers:
        authorization: "Bearer {{ lookup('env', 'SKEP_KEY') }}"
  tasks:
    # If the maintenance is refused, the next task fails.
    - name: Start a maintenance
      delegate_to: localhost
      ansible.builtin.uri:
        body:
          query: 'mutation ($input: RollMaintenanceInput!) { rollMaintenance(input: $input) { id } }'
          variables:
            input:
              nodes: ['{{ inventory_hostname }}']
              graceful: true
              withCommands: true
              proceed: REBOOT
              override: '{{ skep_override }}'
              reason: patch.yml
              waitSeconds: 0
      register: maintenance
      failed_when: maintenance.status != 200 or 'errors' in maintenance.json

    - name: Wait until the node is drained
      delegate_to: localhost
      ansible.builtin.uri:
        body:
          query: '{{ report }}'
          variables:
            input:
              operation: '{{ maintenance.json.data.rollMaintenance.id }}'
              command: START
              requireSuccess: true
              idempotencyKey: 'start-{{ maintenance.json.data.rollMaintenance.id }}'
      register: result
      until: result.status == 200 or not result.json.errors[0].extensions.retryable | default(true)
      retries: 120

    - name: Upgrade the packages
      become: true
      ansible.builtin.apt:
        update_cache: true
        upgrade: dist

    - name: Reboot
      become: true
      ansible.builtin.reboot:

    - name: Wait until the node and its services are back
      delegate_to: localhost
      ansible.builtin.uri:
        body:
          query: '{{ report }}'
          variables:
            input:
              operation: '{{ maintenance.json.data.rollMaintenance.id }}'
              command: DONE
              nodes: ['{{ inventory_hostname }}']
              requireSuccess: true
              idempotencyKey: 'done-{{ maintenance.json.data.rollMaintenance.id }}'
      register: result
      until: result.status == 200 or not result.json.errors[0].extensions.retryable | default(true)
      retries: 120
