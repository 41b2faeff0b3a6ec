/** `uploader DATABASE_FOLDER UPLOADS_FOLDER`: syncs a file and then commits its row, again and again. It prints a line after the first. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';

/** Milliseconds between two uploads, far fewer than a backup takes. */
const PAUSE_MS = 20;

const [databaseFolder = '', uploads = ''] = process.argv.slice(2);
const database = new DatabaseSync(join(databaseFolder, 'shop.db'));
database.exec('create table if not exists uploads (id integer primary key)');
const first = Number(database.prepare('select count(*) as n from uploads').get()?.['n']) + 1;
for (let id = first; ; id++) {
  writeFileSync(join(uploads, String(id)), `upload ${id}`, { flush: true });
  database.prepare('insert into uploads values (?)').run(id);
  if (id === first) console.log('at work');
  await sleep(PAUSE_MS);
}
