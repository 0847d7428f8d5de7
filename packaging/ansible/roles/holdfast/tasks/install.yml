---
- name: Install from a temporary copy
  when: not ansible_check_mode
  block:
    - name: Create a temporary file for the package
      ansible.builtin.tempfile:
        suffix: .deb
      register: holdfast_upload

    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ holdfast_package }}"
        dest: "{{ holdfast_upload.path }}"
        mode: "0644"

    - name: Install the deb package
      ansible.builtin.apt:
        deb: "{{ holdfast_upload.path }}"
  always:
    - name: Remove the temporary package file
      ansible.builtin.file:
        path: "{{ holdfast_upload.path }}"
        state: absent
      when: holdfast_upload.path is defined
