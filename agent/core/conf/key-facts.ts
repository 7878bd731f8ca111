/** Describes a key of corosync.conf. The tables of keys use the short forms. */

export type KeyType =
  | { readonly kind: 'text' }
  | { readonly kind: 'address' }
  | { readonly kind: 'number'; readonly min: number; readonly max: number }
  | { readonly kind: 'choice'; readonly values: readonly string[] };

/** `live`: a running cluster takes a changed value. `none`: the key has no effect. */
type KeyEffect = 'live' | 'restart' | 'none';

export interface KeyFact {
  readonly section: string;
  readonly name: string;
  readonly type: KeyType;
  readonly effect: KeyEffect;
  readonly about: string;
  /** The default in words; null when there is none. */
  readonly standard: string | null;
}

export const U8 = 255;
export const U16 = 65_535;
export const U32 = 4_294_967_295;

export const text: KeyType = { kind: 'text' };
export const address: KeyType = { kind: 'address' };
export const number = (max: number, min = 0): KeyType => ({ kind: 'number', min, max });
export const choice = (...values: string[]): KeyType => ({ kind: 'choice', values });

export type Row = readonly [name: string, type: KeyType, effect: KeyEffect, standard: string | null, about: string];

/** 0 or 1; Corosync takes every number up to 255. */
export const FLAG = number(U8);
export const isFlag = ({ type }: KeyFact): boolean => type === FLAG;
