# shellcheck shell=sh
# What the containers of 'pnpm fencing' run: PostgreSQL, a client that commits rows, and a program that appends to a file.
# None of them gives up at an error, and the container outlives the server. What was acknowledged is noted in /history.
# $as is set by what has prepared the database.
life=$(hostname)-$(cut -c 1-4 /proc/sys/kernel/random/uuid)
set +e
${as?} postgres &
until psql -U postgres -qc 'create table if not exists log (n bigserial primary key, entry text)'; do sleep 0.2; done

rows() { psql -U postgres -qc "insert into log (entry) values ('$1')"; }
lines() { echo "$1" | dd of=/var/lib/postgresql/lines oflag=append conv=notrunc,fsync 2>/dev/null; }
for kind in rows lines; do
  (
    i=0
    while sleep 0.05; do
      i=$((i + 1))
      $kind "$life $i" && echo "$life $i" >>/history/$kind
    done
  ) &
done
wait
