// The site is the repository's own Markdown, so that every page reads the same on a forge.
import { globSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { anchorOf } from '../../docs/markdown.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const pages = new Set(globSync('**/*.md', { cwd: join(root, 'tools/site/dist') }));
const asIndex = (path) => path.replace(/README\.md/, 'index.md');

/** The manual's table of contents is the sidebar. */
function sidebar() {
  const [, ...sections] = readFileSync(join(root, 'docs/README.md'), 'utf8').split(/^## /m);
  return sections.map((section, i) => ({
    text: section.split('\n', 1)[0],
    collapsed: i > 1,
    items: [...section.matchAll(/\[([^\]]+)\]\(([^)]+)\)/g)].map(([, text, link]) => ({
      text: text[0].toUpperCase() + text.slice(1),
      link: asIndex(posix.join('/docs', link)),
    })),
  }));
}

/** Source files are not on the site, so a link to one becomes its text. */
function siteLinks({ tokens, env }) {
  for (const { children } of tokens)
    for (const [i, token] of (children ?? []).entries()) {
      // Vue would evaluate the braces of a Helm or Grafana template.
      if (token.type === 'code_inline') token.attrSet('v-pre', '');
      const href = token.type === 'link_open' ? token.attrGet('href') : '#';
      if (/^(#|[a-z]+:)/.test(href)) continue;
      if (pages.has(posix.join(posix.dirname(env.relativePath ?? ''), href.split('#')[0])))
        token.attrSet('href', asIndex(href));
      else
        for (const tag of [token, children.slice(i).find(({ type }) => type === 'link_close')])
          Object.assign(tag, { type: 'text', content: '' });
    }
}

export default {
  title: 'kubectl-chain',
  description: 'Four-eyes approval for Kubernetes',
  base: process.env.SITE_BASE ?? '/',
  srcDir: 'dist',
  outDir: join(root, 'dist/site'),
  cacheDir: join(root, '.cache/site'),
  rewrites: asIndex,
  markdown: {
    html: false,
    attrs: { disable: true },
    anchor: { slugify: anchorOf },
    config: (markdown) => markdown.core.ruler.push('site-links', siteLinks),
  },
  themeConfig: {
    search: { provider: 'local' },
    outline: [2, 3],
    nav: [
      { text: 'Manual', link: '/docs/' },
      { text: 'Commands', link: '/docs/reference/commands' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: sidebar(),
  },
};
