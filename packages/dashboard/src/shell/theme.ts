/** The look of all pages. Colours that carry text are darker than Mantine's, for the contrast of WCAG 2.2, 1.4.3. */
import { type CSSVariablesResolver, createTheme } from '@mantine/core';

const FONT = 'Inter, system-ui, -apple-system, "Segoe UI", Roboto, sans-serif';

/** For MantineProvider. */
export const THEME = createTheme({
  fontFamily: FONT,
  headings: { fontFamily: FONT, fontWeight: '650' },
  primaryColor: 'cyan',
  primaryShade: 9,
  defaultRadius: 'md',
  respectReducedMotion: true,
  cursorType: 'pointer',
  colors: {
    // biome-ignore format: one scale, from light to dark
    dark: ['#e4e9f0', '#c2cbd8', '#9aa7b8', '#758397', '#2d3848', '#222c3a', '#1a222e', '#141b25', '#0f151d', '#0a0f15'],
  },
  components: {
    Modal: {
      defaultProps: {
        radius: 'lg',
        padding: 'lg',
        closeButtonProps: { 'aria-label': 'Close' },
        overlayProps: { backgroundOpacity: 0.5, blur: 2 },
      },
    },
    Button: { defaultProps: { fw: 550 } },
    Table: { defaultProps: { verticalSpacing: 'sm', horizontalSpacing: 'md' } },
  },
});

/** For MantineProvider. */
export const themeVariables: CSSVariablesResolver = () => ({
  variables: {},
  light: {
    '--mantine-color-text': '#16202c',
    '--mantine-color-dimmed': '#566273',
    '--mantine-color-placeholder': '#667283',
    '--mantine-color-error': '#b42318',
    '--mantine-color-default-border': '#dde3ea',
  },
  dark: { '--mantine-color-placeholder': '#8d9bae', '--mantine-color-error': '#ff9b92' },
});
