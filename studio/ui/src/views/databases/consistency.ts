// What each consistency mode promises, and what it gives up.
export const MODE_DESCRIPTIONS = {
  Available:
    "Every replica keeps working on its own. A lost node can take its latest writes with it, and updates on different nodes can overwrite each other.",
  Strict:
    "Loses no acknowledged write, and allows unique fields. Writes are slower, and reads and writes stop without a majority of the nodes.",
};
