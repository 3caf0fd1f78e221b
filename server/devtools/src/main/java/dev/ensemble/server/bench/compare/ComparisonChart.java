package dev.ensemble.server.bench.compare;

import java.util.List;
import java.util.Locale;

/// Draws the results of a [Comparison] as SVG: a bar for each result, to the right where Ensemble
/// is better than ZooKeeper, to the left where it is worse, and a mark at the physical limit. The
/// scale is logarithmic, so twice as good and half as good are equally far from the middle.
///
/// The picture has its own background and follows the reader's color scheme, so it is legible on
/// any page.
public final class ComparisonChart {
    private static final int WIDTH = 920;
    private static final int ROW = 24;
    private static final int TOP = 76;
    private static final int LABEL_RIGHT = 462;

    /// Horizontal position of the factor 1: the bars begin here.
    private static final int MIDDLE = 530;

    /// Width of a factor of two.
    private static final int DOUBLE = 60;

    /// Longest bars, as factors.
    private static final double MAX_FACTOR = 32;

    private static final double MIN_FACTOR = 0.5;

    private static final String STYLE =
            """
            <style>
            .page{fill:#fff;stroke:#d1d9e0}text{fill:#1f2328}.grid{stroke:#e4e8ec}
            .axis,.limit{stroke:#1f2328}.limit{stroke-width:2}.better{fill:#3b82d6}.worse{fill:#e08a3c}
            @media(prefers-color-scheme:dark){.page{fill:#0d1117;stroke:#3d444d}text{fill:#e6edf3}
            .grid{stroke:#262c36}.axis,.limit{stroke:#e6edf3}}
            </style>\
            """;

    private final StringBuilder svg = new StringBuilder();

    private ComparisonChart() {}

    public static String svg(List<Result> results) {
        return new ComparisonChart().draw(results);
    }

    private String draw(List<Result> results) {
        int height = TOP + results.size() * ROW + 12;
        add(
                "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0"
                        + " %1$d %2$d\" font-family=\"sans-serif\" font-size=\"13\">",
                WIDTH, height);
        add("%s", STYLE);
        add("<rect class=\"page\" width=\"100%%\" height=\"100%%\" rx=\"6\"/>");
        add(
                "<text x=\"16\" y=\"28\" font-size=\"15\" font-weight=\"bold\">How many times"
                        + " better than ZooKeeper</text>");
        if (results.stream().anyMatch(Result::hasLimit)) {
            line("limit", WIDTH - 120, 14, 32);
            text(WIDTH - 112, 28, "start", "physical limit");
        }
        for (double factor = MIN_FACTOR; factor <= MAX_FACTOR; factor *= 2) {
            line(factor == 1 ? "axis" : "grid", x(factor), TOP - 8, height - 10);
            String label = factor < 1 ? "0.5" : String.valueOf((int) factor);
            text(x(factor), TOP - 16, "middle", factor == 1 ? "ZooKeeper" : label);
        }
        for (int i = 0; i < results.size(); i++) {
            bar(results.get(i), TOP + i * ROW);
        }
        add("</svg>");
        return svg.toString();
    }

    private void bar(Result result, int y) {
        double factor = factor(result, result.ratio());
        int end = x(factor);
        text(LABEL_RIGHT, y + 15, "end", result.name());
        add(
                "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" class=\"%s\"/>",
                Math.min(MIDDLE, end),
                y + 3,
                Math.abs(end - MIDDLE),
                ROW - 8,
                factor >= 1 ? "better" : "worse");
        double best = factor(result, result.limit() / result.zooKeeper().value());
        if (result.hasLimit() && best <= MAX_FACTOR) {
            line("limit", x(best), y + 1, y + 21);
        }
        String value = String.format(Locale.ROOT, factor >= 10 ? "%.0f" : "%.1f", factor);
        text(WIDTH - 16, y + 15, "end", value + "×");
    }

    private static double factor(Result result, double ratio) {
        return result.isMoreBetter() ? ratio : 1 / ratio;
    }

    private static int x(double factor) {
        double shown = Math.clamp(factor, MIN_FACTOR, MAX_FACTOR);
        return MIDDLE + (int) Math.round(DOUBLE * Math.log(shown) / Math.log(2));
    }

    private void line(String style, int x, int top, int bottom) {
        add("<path class=\"%s\" d=\"M%d %dV%d\"/>", style, x, top, bottom);
    }

    private void text(int x, int y, String anchor, String text) {
        add("<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>", x, y, anchor, text);
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
