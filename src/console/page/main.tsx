import { render } from "preact";
import { Page } from "./page.tsx";
import { takeSession } from "./visitor-session.ts";
import "./style.css";

takeSession();
render(<Page />, document.getElementById("page")!);
