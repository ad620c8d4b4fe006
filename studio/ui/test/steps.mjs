// Steps performs a user's actions, and counts and times them. Each method looks for its control in
// scope, which is a page or a locator.
export class Steps {
  clicks = 0;
  fields = 0;
  #startedAt = performance.now();

  click(scope, name, role = "button") {
    this.clicks++;
    return scope.getByRole(role, { name, exact: true }).click();
  }

  follow(scope, name) {
    return this.click(scope, name, "link");
  }

  fill(scope, label, value) {
    this.fields++;
    return scope.getByLabel(label, { exact: true }).fill(String(value));
  }

  toString() {
    return `clicks: ${this.clicks}, fields: ${this.fields}, time: ${((performance.now() - this.#startedAt) / 1000).toFixed(1)} s`;
  }
}
