/** The color of each link in the light and the dark theme, for exports. A test keeps them equal to those of the app (tokens.css). */
export const LINK_COLORS = [
  ['#3451d1', '#8ea6ff'],
  ['#0b6e47', '#62d3a4'],
  ['#b02a78', '#f596cb'],
  ['#0a6c8a', '#5fd0f0'],
  ['#587000', '#b9d967'],
  ['#7436d4', '#bd9dff'],
  ['#4d5765', '#cfd4dc'],
  ['#82553f', '#cfa892'],
] as const;
