// The button that lets a run execute its code.

document.getElementById("trust").addEventListener("click", (event) => {
  postJson(`/api/debug/trust?${new URLSearchParams(dataOf("debug"))}`, {}).then(
    () => location.reload(),
    (error) => event.target.replaceWith(error.message),
  );
});
