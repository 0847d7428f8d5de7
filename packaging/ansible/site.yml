---
- name: Set up a Holdfast cluster
  hosts: holdfast
  become: true
  gather_facts: false
  roles:
    - holdfast
