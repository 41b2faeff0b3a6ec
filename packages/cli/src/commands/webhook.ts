import { savedBytes, savedText } from '@holdfast/protocol/saved-text';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

const ABOUT = `
The cluster posts JSON that Slack, Mattermost, Gotify and ntfy show as it is. The URL is kept as a secret, and is
never shown again. With '-' it is read from standard input, which keeps it out of the shell's history.`;

/** `holdfast webhook …` */
export function addWebhook(program: Command): void {
  const webhook = program
    .command('webhook')
    .description('have the cluster post to a URL when its health changes or a backup fails');
  webhook
    .command('set <url>')
    .description('set the URL for the whole cluster, and send a test message')
    .option('--no-test', 'send no test message')
    .addHelpText('after', ABOUT)
    .action(async (given: string, options: { test: boolean }, command: Command) => {
      const { admin, output } = contextOf(command);
      const url =
        given === '-'
          ? savedText(await savedBytes(process.stdin, 'the input'), 'the input').trim()
          : given;
      const { origin } = await admin('POST /v1/webhook', { url });
      if (options.test) {
        output.progress('the webhook is set; sending a test message');
        await admin('POST /v1/webhook/test');
      }
      output.result({ origin }, () => [
        `the webhook at ${origin} is set${options.test ? ', and has taken a test message' : ''}`,
      ]);
    });
  webhook
    .command('show')
    .description('show whether there is a webhook, and at which host')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { origin } = await admin('GET /v1/webhook');
      output.result({ origin }, () => [
        origin === undefined
          ? "there is no webhook; 'holdfast webhook set URL' sets one"
          : `the webhook is at ${origin}`,
      ]);
    });
  webhook
    .command('test')
    .description('send a test message from this host')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { origin } = await admin('POST /v1/webhook/test');
      output.result({ origin }, () => [`the webhook at ${origin} has taken a test message`]);
    });
  webhook
    .command('rm')
    .description('remove the webhook')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE /v1/webhook');
      output.result({}, () => ['there is no webhook any more']);
    });
}
