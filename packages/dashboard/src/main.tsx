import '@mantine/core/styles.css';
import 'uplot/dist/uPlot.min.css';
import './shell/styles.css';
import { MantineProvider } from '@mantine/core';
import { QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { Router } from 'wouter';
import { useAddress } from './api/address.ts';
import { queries } from './api/client.ts';
import { signInFromLink } from './api/sign-in.ts';
import { App } from './shell/app.tsx';
import { dropStrayClicks } from './shell/double-clicks.ts';
import { THEME, themeVariables } from './shell/theme.ts';

const nonce = document.querySelector<HTMLMetaElement>('meta[name=style-nonce]')?.content ?? '';
// The library with which dialogs lock scrolling looks for the nonce under this name.
Object.assign(globalThis, { __webpack_nonce__: nonce });

dropStrayClicks();
await signInFromLink();
// A link that is pasted into an open page only changes its fragment.
addEventListener('hashchange', () => void signInFromLink());

createRoot(document.getElementById('root') as HTMLElement).render(
  <MantineProvider
    theme={THEME}
    defaultColorScheme="auto"
    cssVariablesResolver={themeVariables}
    getStyleNonce={() => nonce}
  >
    <QueryClientProvider client={queries}>
      <Router hook={useAddress}>
        <App />
      </Router>
    </QueryClientProvider>
  </MantineProvider>,
);
