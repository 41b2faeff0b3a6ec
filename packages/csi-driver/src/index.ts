export { startCsiDriver } from './start.ts';
