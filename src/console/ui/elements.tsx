// The building blocks of all pages.

import type { ComponentChildren } from 'preact';
import type { Bytes } from '../model/bytes.ts';
import { formatKey } from '../model/key-notation.ts';
import type { Tone } from '../model/tone.ts';
import { Icon } from './icon.tsx';

interface Parent {
  readonly children?: ComponentChildren;
}

export function PageHeader(props: Parent & { title: string; status?: ComponentChildren }) {
  return (
    <header class="page-header">
      <h1>{props.title}</h1>
      {props.status}
      <div class="actions">{props.children}</div>
    </header>
  );
}

interface CardProps extends Parent {
  readonly title: string;
  readonly aside?: ComponentChildren;
  readonly class?: string;
  readonly isStale?: boolean;
}

export function Card({ title, aside, class: name = '', isStale = false, children }: CardProps) {
  return (
    <section class={`card ${name} ${isStale ? 'stale' : ''}`} aria-label={title}>
      <header>
        <h2>{title}</h2>
        {isStale && <span class="tag">Stale</span>}
        <div class="aside">{aside}</div>
      </header>
      {children}
    </section>
  );
}

export function Status({ tone, label }: { tone: Tone; label: string }) {
  return (
    <span class={`status ${tone}`}>
      <Icon name={tone} />
      {label}
    </span>
  );
}

export function Notice({ tone, children }: Parent & { tone: Tone }) {
  return (
    <div class={`notice ${tone}`} role="alert">
      <Icon name={tone} />
      <div>{children}</div>
    </div>
  );
}

export function Empty({ title, children }: Parent & { title: string }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

/** Stands in for data that has not arrived. */
export function Pending({ error }: { error: Error | undefined }) {
  return error ? (
    <Empty title="No data">
      <Prose text={error.message} />
    </Empty>
  ) : (
    <Empty title="Loading…" />
  );
}

/** A message of the API, whose commands are in backticks. */
export function Prose({ text }: { text: string }) {
  return text.split(/`([^`]*)`/).map((part, at) => (at % 2 === 0 ? part : <code>{part}</code>));
}

export function Facts({ facts }: { facts: Readonly<Record<string, ComponentChildren>> }) {
  const rows = Object.entries(facts).map(([name, value]) => (
    <div key={name}>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  ));
  return <dl class="facts">{rows}</dl>;
}

/** Shows a key in its notation, with the escapes marked. `empty` describes an open bound. */
export function KeyText({ bytes, empty }: { bytes: Bytes; empty?: string }) {
  if (bytes.length === 0) return <span class="muted">{empty}</span>;
  const parts = formatKey(bytes).split(/((?:\\x..|\\\\)+)/);
  return (
    <bdi class="key" dir="ltr">
      {parts.map((part, at) => (at % 2 === 0 ? part : <span class="escape">{part}</span>))}
    </bdi>
  );
}

interface ButtonProps extends Parent {
  readonly onClick: (() => void) | undefined;
  readonly kind?: 'primary' | 'danger';
  readonly disabled?: boolean;
}

export function Button({ kind, ...rest }: ButtonProps) {
  return <button type="button" class={kind} {...rest} />;
}

interface ChoiceProps<T> {
  readonly label: string;
  readonly options: readonly T[];
  readonly value: T;
  readonly onChange: (value: T) => void;
}

export function Choice<T extends string>({ label, options, value, onChange }: ChoiceProps<T>) {
  const buttons = options.map((option) => (
    <button
      key={option}
      type="button"
      aria-pressed={option === value}
      onClick={() => onChange(option)}
    >
      {option}
    </button>
  ));
  return (
    <fieldset class="choice" aria-label={label}>
      {buttons}
    </fieldset>
  );
}

interface KeyInputProps {
  readonly value: string;
  readonly onInput: (text: string) => void;
  readonly id?: string;
  readonly placeholder?: string;
  readonly 'aria-label'?: string;
}

/** Turns off the browser's corrections, because a key is not prose. */
export function KeyInput({ onInput, ...rest }: KeyInputProps) {
  const verbatim = { autocomplete: 'off', autocapitalize: 'off', spellcheck: false } as const;
  return <input {...verbatim} {...rest} onInput={(event) => onInput(event.currentTarget.value)} />;
}
