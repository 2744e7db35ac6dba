// Components import their style sheets, and esbuild collects them into one file.
declare module "*.css";
