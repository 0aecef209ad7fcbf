"""The course and its exercises.

claims/    measures claims from texts on distributed systems
teaching/  turns a failing run into an exercise
"""
