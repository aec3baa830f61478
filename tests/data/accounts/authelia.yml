---
# the people of example.com
users:
  ada:
    disabled: false
    displayname: 'Ada Lovelace'
    password: '$argon2id$v=19$m=4096,t=3,p=4$oXEj8wDEeQVFUO+Yz76VCA$VFDTWoJ+S7nrdvGJR343YnkSu5J8q9d+SjIvbB5YcBk'
    email: ada@example.com
    groups:
      - staff
      - dev
    extra:
      department: Research
  juergen:
    disabled: true
    displayname: "Jürgen Müller"
    email: juergen@example.com
    locale: de
    groups: []
...
