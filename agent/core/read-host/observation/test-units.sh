# shellcheck shell=sh
# Prints the properties of the units among the arguments, and the files and users that they lack.

test_units() {
  more=$1
  shift
  systemctl show -p "$unit_properties$more" -- "$@" 2>/dev/null | sed -n "$unit_files" | while IFS= read -r line; do
    value=${line#*[= ]}
    case $line in
      "file "*) [ -e "$value" ] || printf "Missing=%s\n" "$value" ;;
      User=root | User=[0-9]* | User=) ;;
      User=*) getent passwd "$value" >/dev/null || [ $? != 2 ] || printf "MissingUser=%s\n" "$value" ;;
      Requires=* | BindsTo=*)
        for unit in $value; do
          case $unit in *.service) test_units '' "$unit" | while IFS= read -r own; do printf "requires %s %s\n" "$unit" "$own"; done ;; esac
        done ;;
      *) printf "%s\n" "$line" ;;
    esac
  done
}
test_units ,Requires,BindsTo "$@"
