//! Places the names of lines at their ends, without overlaps.

use kernel::sort::SharedSort;

/// Moves labels of equal height apart, as little as possible, within `top..bottom`. `wishes` are the preferred centres;
/// the result has the final ones in the same order. The labels fit if `wishes.len() * height` does not exceed the
/// available height.
pub(super) fn spread_out(wishes: &[f64], height: f64, (top, bottom): (f64, f64)) -> Vec<f64> {
    let mut order: Vec<usize> = (0..wishes.len()).collect();
    order.shared_sort_by(|&a, &b| wishes[a].total_cmp(&wishes[b]).then(a.cmp(&b)));
    let mut places = vec![0.0; wishes.len()];
    // First downwards with the minimum distance, then upwards from the bottom for labels that went too far.
    let mut minimum = top + height / 2.0;
    for &index in &order {
        places[index] = wishes[index].max(minimum);
        minimum = places[index] + height;
    }
    let mut maximum = bottom - height / 2.0;
    for &index in order.iter().rev() {
        places[index] = places[index].min(maximum);
        maximum = places[index] - height;
    }
    places
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_apart_stay_and_others_move_just_enough() {
        assert_eq!(spread_out(&[50.0, 10.0], 10.0, (0.0, 100.0)), [50.0, 10.0]);
        assert_eq!(spread_out(&[50.0, 50.0, 52.0], 10.0, (0.0, 100.0)), [50.0, 60.0, 70.0]);
        assert_eq!(spread_out(&[98.0, 97.0, 99.0], 10.0, (0.0, 100.0)), [85.0, 75.0, 95.0]);
        assert_eq!(spread_out(&[0.0], 10.0, (0.0, 100.0)), [5.0]);
    }
}
