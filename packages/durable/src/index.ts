export { isUndecided, readAroundBadSectors, unlessBadSector } from './bad-sector.ts';
export { CheckedScan } from './checked-scan.ts';
export {
  makeDirectory,
  readIfPresent,
  syncDirectory,
  writeBytesDurably,
  writeDurably,
} from './files.ts';
export {
  failureText,
  isLevelDamage,
  isUnfinishedLevel,
  openDurableLevel,
  reopenLevel,
  setAside,
} from './level.ts';
export { atOneMoment } from './no-snapshots.ts';
export { diskReserve } from './reserve.ts';
export { parseSealedJson, sealedJson } from './sealed-json.ts';
export { seal, sealOf, unseal } from './sealed-value.ts';
export {
  hasSecondCopy,
  isSecondCopySound,
  makeSecondCopy,
  openSoundLevel,
  removeSecondCopy,
} from './second-copy.ts';
export { findDamagedTable } from './tables/damaged-table.ts';
export { ignoreMissing, readFully, readWholeFile } from './whole-file.ts';
