/** Decides which secrets of a cluster may lie in a repository, and puts together those of several. No I/O. */
import { z } from 'zod';

const text = z.string().exactOptional();
const count = z.number().exactOptional();
const STORE = { region: text, ca: text, pathStyle: z.boolean().exactOptional(), endpoint: text };
const CREDENTIALS = z.record(z.string(), z.string());
const BUCKET = z.object({ ...STORE, place: z.string() });
const REPOSITORY = z.object({
  ...STORE,
  name: z.string(),
  place: z.string(),
  id: z.string(),
  hosts: z.array(z.string()),
  sendBytesPerSecond: count,
  fetchBytesPerSecond: count,
  pruneSchedule: text,
  verifySchedule: text,
  verifyParts: z.number(),
  holdsAllSecrets: z.boolean().exactOptional(),
  lockDays: count,
});

/** The part of a cluster's saved settings that has secrets. */
export const SECRET_SETTINGS = z.object({
  repositories: z.array(REPOSITORY.extend({ password: z.string(), credentials: CREDENTIALS })),
  bucket: BUCKET.extend({ credentials: CREDENTIALS }).optional(),
  webhook: z.string().optional(),
  /** What the cluster had beside those, without its secrets. Of the webhook that is the origin of its URL. */
  withheld: z
    .object({
      repositories: z.array(REPOSITORY.extend({ hasCredentials: z.boolean() })),
      bucket: BUCKET.optional(),
      webhook: z.string().optional(),
    })
    .optional(),
});

/** See {@link SECRET_SETTINGS}. */
export type SecretSettings = z.output<typeof SECRET_SETTINGS>;
/** What a rebuild has to ask for. */
export type WithheldSecrets = NonNullable<SecretSettings['withheld']>;

type Secrets = { readonly password?: string; readonly credentials: Record<string, string> };

function secretsOf({ password, credentials }: Secrets): string[] {
  return [...(password === undefined ? [] : [password]), ...Object.values(credentials)];
}

function allSecretsOf({ repositories, bucket, webhook }: SecretSettings): string[] {
  const ofStores = [...repositories, ...(bucket ? [bucket] : [])].flatMap(secretsOf);
  return webhook === undefined ? ofStores : [...ofStores, webhook];
}

/** Whether the operator lets the repository with this id hold all secrets. Its copies have the same id, and the same key. */
export function holdsAll(id: string, { repositories }: SecretSettings): boolean {
  const own = repositories.filter((one) => one.id === id);
  return own.length > 0 && own.every((one) => one.holdsAllSecrets === true);
}

/**
 * Any cluster's `settings`, without those secrets of the `present` cluster that do not belong into the repository with this id.
 * Its own belong there, also where others share them.
 */
export function fitFor<T extends SecretSettings>(
  id: string,
  settings: T,
  present: SecretSettings,
): T {
  if (holdsAll(id, present)) return settings;
  const own = present.repositories.filter((one) => one.id === id).map(secretsOf);
  const isOwn = (secret: string) => own.length > 0 && own.every((some) => some.includes(secret));
  const foreign = new Set(allSecretsOf(present).filter((secret) => !isOwn(secret)));
  const isFit = (one: Secrets): boolean => !secretsOf(one).some((secret) => foreign.has(secret));
  const { repositories, bucket, webhook } = settings;
  if (!allSecretsOf(settings).some((secret) => foreign.has(secret))) return settings;
  const [keepsBucket, keepsWebhook] = [!bucket || isFit(bucket), !foreign.has(webhook ?? '')];
  const withheld = {
    repositories: [
      ...(settings.withheld?.repositories ?? []),
      ...repositories
        .filter((one) => !isFit(one))
        .map((one) => ({
          ...REPOSITORY.parse(one),
          hasCredentials: Object.keys(one.credentials).length > 0,
        })),
    ],
    bucket: keepsBucket ? settings.withheld?.bucket : BUCKET.parse(bucket),
    webhook: keepsWebhook ? settings.withheld?.webhook : originOf(webhook),
  };
  return {
    ...settings,
    repositories: repositories.filter(isFit),
    bucket: keepsBucket ? bucket : undefined,
    webhook: keepsWebhook ? webhook : undefined,
    withheld,
  };
}

function originOf(url: string | undefined): string | undefined {
  return url && URL.parse(url)?.origin;
}

/** `settings` with those of its withheld secrets that `other` has for the same repository, bucket or host of a webhook. */
export function withSecretsOf<T extends SecretSettings>(settings: T, other: SecretSettings): T {
  if (settings.withheld === undefined) return settings;
  const { bucket, webhook } = settings.withheld;
  const [repositories, lacking] = [
    [...settings.repositories],
    [] as WithheldSecrets['repositories'],
  ];
  for (const one of settings.withheld.repositories) {
    const found = other.repositories.find(({ id, name }) => id === one.id && name === one.name);
    if (found === undefined) lacking.push(one);
    else
      repositories.push({
        ...REPOSITORY.parse(one),
        password: found.password,
        credentials: found.credentials,
      });
  }
  const credentials = other.bucket?.place === bucket?.place ? other.bucket?.credentials : undefined;
  const url = originOf(other.webhook) === webhook ? other.webhook : undefined;
  return {
    ...settings,
    repositories,
    ...(bucket && credentials && { bucket: { ...bucket, credentials } }),
    ...(url !== undefined && { webhook: url }),
    withheld: {
      repositories: lacking,
      bucket: credentials ? undefined : bucket,
      webhook: url === undefined ? webhook : undefined,
    },
  };
}
