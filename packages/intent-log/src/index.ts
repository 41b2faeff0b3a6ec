export { IntentLogs, type IntentLogsOptions, type KeptLogs } from './intent-logs.ts';
export { readStoppedIntents } from './stopped.ts';
export { IntentStore, type TakenIntent } from './store.ts';
