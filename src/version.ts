/** As in package.json. A constant, so that no binary reads a file for it. A test compares the two. */
export const version = '0.7.0';
