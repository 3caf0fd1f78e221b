package dev.ensemble.server.bench;

import java.util.List;
import java.util.Locale;

/// Draws the results of a [Comparison] as a picture in SVG: a bar for each result, to the right
/// where Ensemble is better than ZooKeeper, to the left where it is worse. The scale is
/// logarithmic, so twice as good and half as good are equally far from the middle.
public final class ComparisonChart {
    private static final int WIDTH = 860;
    private static final int ROW = 24;
    private static final int TOP = 40;
    private static final int LABEL_RIGHT = 400;

    /// Horizontal position of the factor 1: the bars begin here.
    private static final int MIDDLE = 530;

    /// Width of a factor of two.
    private static final int DOUBLE = 60;

    /// Longest bar, as a factor.
    private static final double MAX_FACTOR = 16;

    private static final double MIN_FACTOR = 0.25;

    private ComparisonChart() {}

    public static String svg(List<Comparison.Result> results) {
        int height = TOP + results.size() * ROW + 10;
        var svg = new StringBuilder();
        add(
                svg,
                String.format(
                        Locale.ROOT,
                        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\""
                                + " font-family=\"sans-serif\" font-size=\"13\">",
                        WIDTH,
                        height));
        add(svg, "<rect width=\"100%\" height=\"100%\" fill=\"white\"/>");
        for (double factor : new double[] {0.5, 1, 2, 4, 8}) {
            int x = x(factor);
            add(
                    svg,
                    String.format(
                            Locale.ROOT,
                            "<path d=\"M%d %dV%d\" stroke=\"%s\"/>",
                            x,
                            TOP - 8,
                            height - 8,
                            factor == 1 ? "black" : "#ddd"));
            add(
                    svg,
                    String.format(
                            Locale.ROOT,
                            "<text x=\"%d\" y=\"%d\" text-anchor=\"middle\">%s</text>",
                            x,
                            TOP - 16,
                            factor == 1 ? "ZooKeeper" : text(factor)));
        }
        for (int i = 0; i < results.size(); i++) {
            addBar(svg, results.get(i), TOP + i * ROW);
        }
        add(svg, "</svg>");
        return svg.toString();
    }

    private static void addBar(StringBuilder svg, Comparison.Result result, int y) {
        double factor = result.isMoreBetter() ? result.ratio() : 1 / result.ratio();
        int end = x(factor);
        add(
                svg,
                String.format(
                        Locale.ROOT,
                        "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>",
                        LABEL_RIGHT,
                        y + 15,
                        result.name()));
        add(
                svg,
                String.format(
                        Locale.ROOT,
                        "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>",
                        Math.min(MIDDLE, end),
                        y + 3,
                        Math.abs(end - MIDDLE),
                        ROW - 8,
                        factor >= 1 ? "#4a90d9" : "#e08a3c"));
        add(
                svg,
                String.format(
                        Locale.ROOT,
                        "<text x=\"%d\" y=\"%d\">%s</text>",
                        Math.max(MIDDLE, end) + 5,
                        y + 15,
                        text(factor)));
    }

    private static int x(double factor) {
        double shown = Math.clamp(factor, MIN_FACTOR, MAX_FACTOR);
        return MIDDLE + (int) Math.round(DOUBLE * Math.log(shown) / Math.log(2));
    }

    private static String text(double factor) {
        return String.format(Locale.ROOT, factor >= 10 ? "%.0f" : "%.1f", factor);
    }

    private static void add(StringBuilder svg, String line) {
        svg.append(line).append('\n');
    }
}
