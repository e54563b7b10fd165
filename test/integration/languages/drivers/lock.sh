# The lock driver of lease.sh, whose path is its argument. See clients.ts.
exec "$1" "$API" "$NAME" "$ID" sh -c '
trap "echo $ID is told to stop; read -r _; exit 0" TERM
echo "$ID starts"
read -r _
exit 0'
