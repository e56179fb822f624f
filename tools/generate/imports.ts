/** Collects the imports that the generated code needs while it is emitted. */
export class Imports {
  private readonly names = new Map<string, Set<string>>();

  use(module: string, name: string): string {
    let names = this.names.get(module);
    if (names === undefined) this.names.set(module, (names = new Set()));
    names.add(name);
    return name;
  }

  text(): string {
    return [...this.names]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([module, names]) => `import { ${[...names].sort().join(', ')} } from '${module}';\n`)
      .join('');
  }
}
