"""What a design needs and what it withstands.

size/  compares estimates of capacity and cost with a scaled-down run
tip/   finds the smallest trigger of an overload from which a service does not recover
"""
