"""Reads and writes /etc/pve/corosync.conf. A section is a dict; a subsection's name maps to a list of sections."""
from host import SHARED_CONF, read, require_conf, write


def load():
    require_conf()
    stack = [{}]
    for line in read(SHARED_CONF).splitlines():
        line = line.split('#')[0].strip()
        if line.endswith('{'):
            section = {}
            stack[-1].setdefault(line[:-1].strip(), []).append(section)
            stack.append(section)
        elif line == '}':
            stack.pop()
        elif line:
            key, value = line.split(':', 1)
            stack[-1][key.strip()] = value.strip()
    return stack[0]


def format_section(section, indent):
    text = ''
    for key, value in sorted(section.items()):
        if not isinstance(value, list):
            text += f'{indent}{key}: {value}\n'
            continue
        for child in value:
            text += f'{indent}{key} {{\n{format_section(child, indent + "  ")}{indent}}}\n' + ('' if indent else '\n')
    return text


def list_nodes(conf):
    return conf['nodelist'][0]['node']


def save(conf):
    """Raises config_version, sorts the keys and the nodes, and drops all comments."""
    totem = conf['totem'][0]
    totem['config_version'] = int(totem['config_version']) + 1
    list_nodes(conf).sort(key=lambda node: node['name'])
    write(SHARED_CONF, format_section(conf, ''))
