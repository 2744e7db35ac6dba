import "./hearth.css";

export { default } from "vitepress/theme-without-fonts";
