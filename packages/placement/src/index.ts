export { balance } from './balance.ts';
export { BALANCED_WIDTH, layeredTable, TABLE_VERSION } from './layered-table.ts';
