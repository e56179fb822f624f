/** The value of a form's field, as it was entered. */
export const textIn = (form: HTMLFormElement, name: string): string => String(new FormData(form).get(name) ?? '');

/** The trimmed value of a form field. */
export const fieldOf = (form: HTMLFormElement, name: string): string => textIn(form, name).trim();

/** A submit handler that prevents navigation. */
export function onSubmit(work: (form: HTMLFormElement) => unknown) {
  return (event: SubmitEvent): void => {
    event.preventDefault();
    work(event.currentTarget as HTMLFormElement);
  };
}
