/** Runs ShellCheck on every file of the tree that begins as a shell script does. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import process from 'node:process';

const cwd = join(import.meta.dirname, '..');
const FIRST_LINE = '^#!.*[ /](ba)?sh$|^# shellcheck shell=';

const found = execFileSync('git', ['grep', '--untracked', '-nE', FIRST_LINE], { cwd }).toString();
const scripts = [...found.matchAll(/^([^:\n]+):1:/gm)].map(([, path]) => path as string);
const { status, error } = spawnSync('shellcheck', scripts, { cwd, stdio: 'inherit' });
if (error !== undefined) console.error("shellcheck is missing: 'apt-get install shellcheck'");
else console.log(`${scripts.length} scripts were checked`);
process.exitCode = status ?? 1;
