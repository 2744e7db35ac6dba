export interface Label {
  readonly name: string;
  readonly value: string;
}

/** Labels sorted by name in UTF-8 byte order. Names are unique and values are never empty. */
export type Labels = readonly Label[];
