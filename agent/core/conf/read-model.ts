/** Reads the model and the version of a corosync.conf. The results for recent texts are cached. */
import { type CorosyncConf, model, parse, remembered } from './index.ts';

export const modelOf = remembered((text): CorosyncConf => model(parse(text)));

const versionIn = remembered((text) => modelOf(text).totem.configVersion);

/** config_version of a text. */
export const versionOf = (text: string | null): number | null => (text === null ? null : versionIn(text));
