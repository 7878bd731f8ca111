/** Files of a node with secrets in the places where people and programs put them. Every secret contains SECRET_MARK. */
export const SECRET_MARK = /Zq9/;

const KEY_LINE = 'b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAAAAAAABAAAAMwAAAAtzZq9tZW';

export const PLANTED_MESSAGES = [
  'fence_ipmilan -a 192.0.2.7 -l admin -p Zq9a -o status',
  'ipmitool -H 192.0.2.7 -U admin -P Zq9b chassis status',
  'update VM 100: -cipassword Zq9c -ciuser ann',
  'running with --password=Zq9d,x --verbose',
  'login failed, password: two Zq9e',
  'the password is "my Zq9f"',
  'fetching https://ann:p@ss/Zq9g@example.org/disk.img',
  'fetching https://Zq9h@example.org/x?access_token=Zq9i&sig=Zq9j',
  'Authorization: PVEAPIToken=root@pam!ci=Zq9k',
  'sent Bearer abc.Zq9l-def',
  'mount options username=ann,pass=Zq9m',
  'PBS_PASSWORD=Zq9n proxmox-backup-client',
  '{"user":"ann","api_key":"Zq9o","token":"Zq9p"}',
  "+  /cib/configuration//nvpair[@id='ipmi-instance_attributes-passwd']:  @value=Zq9q",
  'ticket PVE:root@pam:6761F0A2::Zq9r',
  'ann:$6$salt$Zq9sZq9s:19000',
  'mon key AQBTbGJnAAAAABAAZq9tq0Jd0m6Pq5o1o7n3Lw== added',
  '-----BEGIN OPENSSH PRIVATE KEY-----',
  KEY_LINE,
  'AAZq9u==',
  '-----END OPENSSH PRIVATE KEY-----',
  'cannot mount //nas/share as ann with Zq9-of-storage',
];

export const PLANTED_FILES: Readonly<Record<string, string>> = {
  'etc/pve/priv/token.cfg': 'root@pam!ci Zq9A\n',
  'etc/pve/priv/storage/nas.pw': 'Zq9B\n',
  'etc/pve/not-allowed.cfg': 'Zq9C\n',
  'etc/pve/storage.cfg': 'cifs: nas\n\tserver 192.0.2.5\n\tpassword Zq9-of-storage\n\toptions vers=3,password=Zq9D\n',
  'etc/pve/datacenter.cfg': 'keyboard: de\r\nhttp_proxy: http://ann:Zq9E@192.0.2.1:3128\r\n',
  'etc/pve/ha/fence.cfg': 'device pdu fence_apc ip=192.0.2.9 passwd="a Zq9F" community=Zq9G\n',
  'etc/pve/qemu-server/900.conf': '#root%3A Zq9H\ncipassword: Zq9I\nargs: -object x,data=Zq9J\nmemory: 512\n',
  'etc/network/interfaces.d/planted': 'iface wlan0 inet dhcp\n  wpa-psk Zq9K\n# old password Zq9L\n',
  'var/log/ringmaster/events.jsonl.1': PLANTED_MESSAGES.map(
    (message) => `${JSON.stringify({ timeMs: Date.now(), severity: 'info', source: 'cluster', message })}\n`,
  )
    .filter((line) => !line.includes('AAZq9u'))
    .join(''),
};
