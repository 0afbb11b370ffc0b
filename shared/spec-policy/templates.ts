// What a Go template in a mount can become. Docker expands the source and the driver options when a task starts
// (swarmkit template/expand.go), which is after every check.

/** These expand to one non-empty name without a slash or a comma. Labels and functions can produce any text. */
const namePlaceholder =
  /\{\{ *\.(?:Service\.(?:ID|Name)|Node\.(?:ID|Hostname|Platform\.(?:Architecture|OS))|Task\.(?:ID|Name|Slot)) *\}\}/g;

export function hasTemplate(text: string): boolean {
  return text.includes('{{');
}

/** Whether it has a template that can produce any text. */
export function hasArbitraryTemplate(text: string): boolean {
  return hasTemplate(text.replace(namePlaceholder, 'name'));
}
