// The entry point of the web console.

import { render } from 'preact';
import { App } from './app.tsx';

render(<App />, document.body);
