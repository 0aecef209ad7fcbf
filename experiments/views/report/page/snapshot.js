// Copies what the browser shows of an element into plain SVG, which needs no style sheet. Many charts are partly HTML,
// so boxes become rectangles, and each line of text becomes a text element at the place where the browser has put it.

/** The inherited properties of SVG that the styles use, with their defaults. */
const STROKE_DEFAULTS = {
  "stroke-width": "1",
  "stroke-dasharray": "none",
  "stroke-linecap": "butt",
  "stroke-linejoin": "miter",
};
const FONT_DEFAULTS = {
  "font-family": "",
  "font-size": "",
  "font-weight": "400",
  "font-style": "normal",
  "text-anchor": "start",
};
const LENGTHS = ["x", "y", "x1", "y1", "x2", "y2", "cx", "cy", "r", "rx", "width", "height"];
const OTHER_GEOMETRY = [
  "id",
  "d",
  "points",
  "dx",
  "dy",
  "transform",
  "clip-path",
  "marker-end",
  "patternUnits",
  "viewBox",
  "refX",
  "refY",
  "markerWidth",
  "markerHeight",
  "orient",
];
const NOT_IN_XML = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

const hundredths = (number) => Math.round(number * 100) / 100;
const xmlText = (text) => text.replace(NOT_IN_XML, "\ufffd");

class Snapshot {
  /** `marks` is the copy, in the coordinates of the window. `bounds` is the box around it. */
  constructor(element) {
    this.marks = svg("g");
    this.bounds = { left: Infinity, top: Infinity, right: -Infinity, bottom: -Infinity };
    this.addElement(element, null);
  }

  include({ left, top, right, bottom }) {
    const old = this.bounds;
    this.bounds = {
      left: Math.min(old.left, left),
      top: Math.min(old.top, top),
      right: Math.max(old.right, right),
      bottom: Math.max(old.bottom, bottom),
    };
  }

  /** `clip` is the box beyond which an ancestor hides text, or null. What can be scrolled to counts as shown. */
  addElement(element, clip) {
    const style = getComputedStyle(element),
      box = element.getBoundingClientRect();
    if (style.display === "none" || style.visibility === "hidden") return;
    if (element instanceof SVGSVGElement) return this.addDrawing(element);
    if (box.width || box.height) this.addBox(box, style);
    const inner = style.overflowX === "hidden" ? box : clip;
    for (const child of element.childNodes) {
      if (child instanceof Element) this.addElement(child, inner);
      else if (child instanceof Text) this.addText(child, style, inner);
    }
  }

  addDrawing(root) {
    const { a, b, c, d, e, f } = root.getScreenCTM();
    this.marks.append(
      svg(
        "g",
        { transform: `matrix(${[a, b, c, d, hundredths(e), hundredths(f)].join(" ")})` },
        ...[...root.children].flatMap(plainCopies),
      ),
    );
    this.include(root.getBoundingClientRect());
    for (const text of root.querySelectorAll("text")) {
      // labels may stand outside the drawing's own box
      const box = text.getBoundingClientRect();
      if (box.width && !text.closest("[clip-path]")) this.include(box);
    }
  }

  /** The background and the borders of an HTML element. */
  addBox(box, style) {
    const { left, top, right, bottom, width, height } = box;
    const rx = Math.min(Number.parseFloat(style.borderTopLeftRadius), width / 2, height / 2) || null;
    const rectangle = (paint) =>
      svg("rect", {
        x: hundredths(left),
        y: hundredths(top),
        width: hundredths(width),
        height: hundredths(height),
        rx,
        ...paint,
      });
    const background = paintOf("fill", style.backgroundColor),
      shapes = background.fill === "none" ? [] : [rectangle(background)];
    const sides = {
      Top: [left, top, right, top],
      Right: [right, top, right, bottom],
      Bottom: [left, bottom, right, bottom],
      Left: [left, top, left, bottom],
    };
    const borders = Object.entries(sides)
      .map(([side, ends]) => [borderOf(style, side), ends.map(hundredths)])
      .filter(([border]) => border);
    if (borders.length === 4) shapes.push(rectangle({ fill: "none", ...borders[0][0] }));
    else shapes.push(...borders.map(([border, [x1, y1, x2, y2]]) => svg("line", { x1, y1, x2, y2, ...border })));
    if (shapes.length) this.include(box);
    this.marks.append(...shapes);
  }

  addText(node, style, clip) {
    const lines = linesOf(node, clip),
      ending = getComputedStyle(node.parentNode, "::after").content.match(/^"(.*)"$/)?.[1];
    if (lines.length && ending && !node.nextSibling) lines.at(-1).text += ending;
    for (const { text, box } of lines) {
      const baseline = box.top + 0.8 * box.height; // about right for all common fonts
      const look = { ...unlikeDefaults(style, FONT_DEFAULTS), ...paintOf("fill", style.color) };
      this.marks.append(
        svg("text", { x: hundredths(box.left), y: hundredths(baseline), ...look, text: xmlText(text) }),
      );
      this.include(box);
    }
  }
}

/** The lines into which the browser has broken a text, each with its text and its box. One that is cut ends in "…". */
function linesOf(node, clip) {
  const lines = [],
    range = document.createRange();
  for (const { 0: letter, index } of node.data.matchAll(/\s*\S/gu)) {
    // each with the blanks before it
    const visible = letter.trimStart();
    range.setStart(node, index + letter.length - visible.length);
    range.setEnd(node, index + letter.length);
    const box = range.getBoundingClientRect(),
      line = lines.at(-1);
    if (!box.height) continue;
    if (clip && box.right > clip.right + 1) {
      if (line) line.text = `${[...line.text].slice(0, -1).join("")}…`;
      break;
    }
    if (line && box.top < line.box.top + line.box.height / 2) {
      line.text += letter === visible ? letter : ` ${visible}`;
      const left = Math.min(line.box.left, box.left);
      line.box = new DOMRect(left, line.box.top, Math.max(line.box.right, box.right) - left, line.box.height);
    } else lines.push({ text: visible, box });
  }
  return lines;
}

/** An SVG element with attributes for its styles, as a list of elements. Links and nested drawings become groups. */
function plainCopies(element) {
  const style = getComputedStyle(element),
    name = element.localName;
  if (name === "title") return [svg("title", { text: xmlText(element.textContent) })];
  if (style.display === "none" || style.visibility === "hidden") return [];
  const children = [...element.childNodes].flatMap((child) =>
    child instanceof Element ? plainCopies(child) : [xmlText(child.textContent)],
  );
  if (name === "svg")
    return [svg("g", { transform: `translate(${pixelsOf(element, "x")} ${pixelsOf(element, "y")})` }, ...children)];
  const copy = svg(
    name === "a" ? "g" : name,
    { ...geometryOf(element, style), opacity: style.opacity === "1" ? null : style.opacity },
    ...children,
  );
  if (!(element instanceof SVGGeometryElement || element instanceof SVGTextContentElement)) return [copy];
  fill(copy, paintOf("fill", style.fill, style.fillOpacity), []);
  if (style.stroke !== "none")
    fill(
      copy,
      { ...paintOf("stroke", style.stroke, style.strokeOpacity), ...unlikeDefaults(style, STROKE_DEFAULTS) },
      [],
    );
  if (style.shapeRendering !== "auto") copy.setAttribute("shape-rendering", "crispEdges");
  return element instanceof SVGTextContentElement ? styledTexts(copy, style) : [copy];
}

/** Many programs know neither dominant-baseline nor paint-order. So the text is shifted, and a halo is a text below it. */
function styledTexts(copy, style) {
  fill(copy, unlikeDefaults(style, FONT_DEFAULTS), []);
  if (style.textDecorationLine !== "none") copy.setAttribute("text-decoration", style.textDecorationLine);
  if (style.dominantBaseline === "central")
    copy.setAttribute("dy", hundredths(0.35 * Number.parseFloat(style.fontSize)));
  if (!style.paintOrder.startsWith("stroke")) return [copy];
  return [copy, fill(copy.cloneNode(true), { stroke: "none" }, [])];
}

function geometryOf(element, style) {
  const attributes = Object.fromEntries(OTHER_GEOMETRY.map((name) => [name, element.getAttribute(name)]));
  for (const name of LENGTHS) if (element.hasAttribute(name)) attributes[name] = pixelsOf(element, name);
  if (style.transform !== "none") attributes.transform ??= style.transform;
  return attributes;
}

/** A length of an SVG element in pixels; the page has many in per cent. */
function pixelsOf(element, name) {
  const length = element[name].baseVal;
  return hundredths((length instanceof SVGLengthList ? length.getItem(0) : length).value);
}

function unlikeDefaults(style, defaults) {
  const values = Object.keys(defaults).map((name) => [name, style.getPropertyValue(name).replace(/(\d)px/g, "$1")]);
  return Object.fromEntries(values.filter(([name, value]) => value !== defaults[name]));
}

/** The attributes that draw one side's border, or null if it has none. */
function borderOf(style, side) {
  const width = Number.parseFloat(style[`border${side}Width`]),
    paint = paintOf("stroke", style[`border${side}Color`]);
  if (!width || paint.stroke === "none") return null;
  return {
    ...paint,
    "stroke-width": width,
    "stroke-dasharray": style[`border${side}Style`] === "dashed" ? "3 3" : null,
  };
}

/** The attributes for a computed colour or pattern as `fill` or `stroke`. SVG 1.1 has no colours with an opacity. */
function paintOf(name, paint, opacity = 1) {
  if (paint.startsWith("url(")) return { [name]: `url(${paint.match(/#[\w-]+(?="?\))/)[0]})` };
  if (paint === "none") return { [name]: "none" };
  const [red, green, blue, alpha = 1] = paint.match(/[\d.]+(e-?\d+)?/g).map(Number);
  if (alpha * opacity === 0) return { [name]: "none" };
  const scale = paint.startsWith("color(") ? 255 : 1; // mixed colours come as shares
  const digits = [red, green, blue].map((part) =>
    Math.round(part * scale)
      .toString(16)
      .padStart(2, "0"),
  );
  return {
    [name]: `#${digits.join("")}`,
    [`${name}-opacity`]: alpha * opacity === 1 ? null : hundredths(alpha * opacity),
  };
}
