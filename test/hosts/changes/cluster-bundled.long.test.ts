import { clusterOnRealHosts } from './cluster-suite.ts';

clusterOnRealHosts('totem');
