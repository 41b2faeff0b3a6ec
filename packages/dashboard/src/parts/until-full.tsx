import { useHistory } from '../api/history.ts';
import { useLive } from '../api/live.ts';
import { daysText } from './host-space.tsx';
import { Figure } from './layout.tsx';
import { Muted } from './marks.tsx';

/** Days from which a disk that fills is worth a colour. */
const SOON_DAYS = 14;
/** Hours of history that the cluster needs for a forecast. */
const HOURS_MIN = 6;

/** When the first disk will be full. */
export function UntilFull() {
  const load = useLive('/v1/load').data;
  const days = load?.daysUntilFull;
  if (days === undefined) return <NoForecast isKnown={load !== undefined} />;
  const first = load?.hosts.find(({ daysUntilFull }) => daysUntilFull === days);
  const tone = days < SOON_DAYS ? 'warning' : undefined;
  return (
    <Figure
      label="Until full"
      value={
        <span className={tone && 'toned'} data-tone={tone}>
          {daysText(days)}
        </span>
      }
    >
      {first?.name} first, at last week's rate
    </Figure>
  );
}

/** The API has no figure both when no disk fills and when it is too early to say. The hourly history tells which. */
function NoForecast({ isKnown }: { isKnown: boolean }) {
  const hours = useHistory({}, '7 d').data?.series.totalBytes?.filter((bytes) => bytes !== null);
  if (isKnown && hours !== undefined && hours.length > HOURS_MIN)
    return (
      <Figure label="Until full" value="Years">
        at last week's rate
      </Figure>
    );
  return (
    <Figure label="Until full" value={<Muted>Not known yet</Muted>}>
      a forecast needs six hours of history
    </Figure>
  );
}
