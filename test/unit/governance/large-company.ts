/** The names in a company of 40 teams, each with five namespaces. They begin differently, so that no regular expression can share much of them. */
const AREAS = ['billing', 'catalog', 'delivery', 'fraud', 'identity', 'loyalty', 'mobile', 'payments', 'search', 'web'];
const PARTS = ['api', 'data', 'jobs', 'platform'];
const STAGES = ['batch', 'canary', 'europe', 'live', 'tools'];

export const TEAMS = AREAS.flatMap((area) => PARTS.map((part) => `${area}-${part}`));

export const namespacesOf = (team: string): readonly string[] => STAGES.map((stage) => `${team}-${stage}`);

export const NAMESPACES = TEAMS.flatMap(namespacesOf);
